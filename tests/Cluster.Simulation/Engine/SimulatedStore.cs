namespace Cluster.Simulation.Engine;

/// <summary>
/// A key-value store that survives node crashes. Writes are conditional on an ETag. Responses are delayed and reordered, and requests may
/// fail. As with a real database, a failed write may still have taken effect.
/// </summary>
internal sealed class SimulatedStore(World world)
{
    private readonly Dictionary<string, (object? Value, long ETag)> _records = [];
    private long _eTag;

    public StoreFaults Faults { get; set; } = new();

    /// <summary>Returns a record's current value without delay or faults, for use by checkers.</summary>
    public object? Peek(string key) => _records.GetValueOrDefault(key).Value;

    /// <summary>Returns a record's current ETag, or 0 if it is absent.</summary>
    public long ETag(string key) => _records.GetValueOrDefault(key).ETag;

    /// <summary>Replaces a record unconditionally, as a database restore does. Null deletes it.</summary>
    public void Replace(string key, object? value) => _records[key] = (value, value is null ? 0 : ++_eTag);

    /// <summary>Reads as of some instant between the call and the answer. An absent record has ETag 0.</summary>
    public void Read(SimulatedNode caller, string key, Action<object?, long> found, Action failed) =>
        Perform(caller, () =>
        {
            var (value, eTag) = _records.GetValueOrDefault(key);
            return () => found(value, eTag);
        }, failed, mayLoseAnswer: false);

    /// <summary>Writes if the record's ETag is still <paramref name="eTag"/>. Otherwise calls <paramref name="conflict"/>.</summary>
    public void Write(SimulatedNode caller, string key, object? value, long eTag, Action<long> written, Action conflict, Action failed) =>
        Perform(caller, () =>
        {
            if (_records.GetValueOrDefault(key).ETag != eTag)
                return conflict;
            var next = ++_eTag;
            _records[key] = (value, next);
            return () => written(next);
        }, failed, mayLoseAnswer: true);

    private void Perform(SimulatedNode caller, Func<Action> perform, Action failed, bool mayLoseAnswer)
    {
        var life = caller.Life;
        world.Schedule(Delay(), () =>
        {
            // The request was already sent, so it takes effect even if the caller has since crashed.
            var answer = world.Random.Chance(Faults.Failures) ? failed : perform();
            if (mayLoseAnswer && world.Random.Chance(Faults.LostAnswers))
                answer = failed;
            world.Schedule(Delay(), () => caller.RunInLife(life, answer));
        });
    }

    private TimeSpan Delay() => world.Random.Between(Faults.MinDelay / 2, Faults.MaxDelay / 2);
}
