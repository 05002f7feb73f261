namespace Cluster.Tests.Registers;

/// <summary>Models a convergent map: a value is visible until a change to its key arrives from a replica that had seen the value.</summary>
internal sealed class ConvergentModel
{
    private readonly HashSet<Change> _changes = [];

    public Change Make(int key, int? value)
    {
        var change = new Change(key, value, [.. Showing(key)]);
        _changes.Add(change);
        return change;
    }

    public void Receive(Change change) => _changes.Add(change);

    public void Receive(ConvergentModel other) => _changes.UnionWith(other._changes);

    public IEnumerable<int> Values(int key) => Showing(key).Select(change => change.Value!.Value);

    private IEnumerable<Change> Showing(int key) =>
        _changes.Where(change => change.Key == key && change.Value is not null && !_changes.Any(other => other.Seen.Contains(change)));

    /// <param name="key">The changed key.</param>
    /// <param name="value">The new value, or null for a removal.</param>
    /// <param name="seen">The key's values that were visible at the replica that made the change.</param>
    internal sealed class Change(int key, int? value, HashSet<Change> seen)
    {
        public int Key => key;

        public int? Value => value;

        public HashSet<Change> Seen => seen;
    }
}
