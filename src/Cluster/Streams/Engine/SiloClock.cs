namespace Cluster.Streams.Protocol;

/// <summary>
/// A silo's progress in event time. Inputs hold back the watermark until they are idle. If all are idle, the latest clock applies.
/// </summary>
/// <param name="IsHeld">Whether a part has had no event yet and is not idle. Its events may have any timestamp.</param>
/// <param name="Active">The earliest clock of the parts that are not idle, or null.</param>
/// <param name="Idle">The latest clock of the idle parts, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.SiloClock")]
internal readonly record struct SiloClock([property: Id(0)] bool IsHeld, [property: Id(1)] long? Active, [property: Id(2)] long? Idle)
{
    /// <summary>The clocks of active inputs that are spread over all silos. For each, the latest time of any silo applies.</summary>
    [Id(3)]
    public Dictionary<int, long>? Shared { get; init; }

    /// <summary>By the silo's clock, when all its idle parts were last known to have no unread event. Null if none is awaited.</summary>
    [Id(4)]
    public long? ConfirmedAt { get; init; }

    /// <summary>Computes the next watermark from the clocks that the silos reported.</summary>
    public static long Next(long watermark, IReadOnlyCollection<SiloClock> clocks)
    {
        var shared = clocks.SelectMany(clock => clock.Shared ?? []).GroupBy(input => input.Key, input => (long?)input.Value);
        var active = clocks.Select(clock => clock.Active).Concat(shared.Select(times => times.Max())).Min();
        if (clocks.Any(clock => clock.IsHeld))
            return watermark;

        return Math.Max(watermark, active ?? clocks.Max(clock => clock.Idle) ?? watermark);
    }

    public SiloClock WithShared(int input, long time) =>
        this with { Shared = new(Shared ?? []) { [input] = Math.Max(time, Shared?.GetValueOrDefault(input) ?? 0) } };

    /// <summary>Maps the clock's times with a function, which must preserve their order.</summary>
    public SiloClock Select(Func<long, long> map) => this with
    {
        Active = Active is { } active ? map(active) : null,
        Idle = Idle is { } idle ? map(idle) : null,
        Shared = Shared?.ToDictionary(input => input.Key, input => map(input.Value)),
    };
}

/// <summary>The times up to which a stream's windows have closed, in ticks.</summary>
/// <param name="All">The watermark that all operators have reached.</param>
/// <param name="Slots">The watermarks of individual operators by slot, or null if all share one timeline.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.Watermarks")]
internal sealed record Watermarks([property: Id(0)] long All, [property: Id(1)] Dictionary<int, long>? Slots)
{
    public long Of(int slot) => Math.Max(All, Slots?.GetValueOrDefault(slot) ?? 0);
}
