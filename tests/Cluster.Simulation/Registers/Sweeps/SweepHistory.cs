using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Sweeps;

/// <summary>Records and checks the client operations of a sweep simulation. Values are integers, and 0 means absent or expired.</summary>
internal sealed class SweepHistory
{
    public List<StrongCall> Strong { get; } = [];

    public List<WeakWrite> Weak { get; } = [];

    public static long NumberOf(byte[]? stored) =>
        StoredValue.Unwrap(stored, SweepWorld.Start) is { } value ? BitConverter.ToInt64(value) : 0;

    /// <summary>Checks that versions of strong operations follow real-time order, and that no version or value is written twice.</summary>
    public void CheckStrong()
    {
        foreach (var calls in Strong.GroupBy(call => call.Register))
        {
            var done = calls.Where(call => call.End is not null).OrderBy(call => call.Version).ThenBy(call => call.End).ToList();
            Refuse(done.GroupBy(call => call.Version).Where(same => same.DistinctBy(call => call.Seen).Count() > 1), "A version repeats");
            var values = done.Where(call => call.Seen != 0).GroupBy(call => call.Seen);
            Refuse(values.Where(same => same.DistinctBy(call => call.Version).Count() > 1), "A write took effect twice");
            foreach (var (index, call) in done.Index())
            {
                var isWrite = call.Writes is not null;
                if (done.Find(other => other.End < call.Start && (isWrite ? other.Version >= call.Version : other.Version > call.Version))
                    is { } earlier)
                {
                    throw new SimulationFailedException($"A version went back: {call} after {earlier}.");
                }

                if (isWrite && done.Find(other => other.Version > call.Over && other.Version < call.Version) is { } between)
                    throw new SimulationFailedException($"A write passed over a version: {call} over {between}.");

                // Only a deletion can replace a value with the floor. That deletion may not have been acknowledged.
                var isFloor = call.Version.Step == 0 && index > 0 && done[index - 1].Seen != 0;
                if (isFloor && !calls.Any(other => other is { Writes: 0, End: null } && other.Start < call.End))
                    throw new SimulationFailedException($"A value was lost: {call} after {done[index - 1]}.");
            }
        }
    }

    /// <summary>Checks that the final value at the weaker levels is no older than any write that must survive.</summary>
    /// <param name="register">The register.</param>
    /// <param name="found">The value that all members hold, or null if it is absent.</param>
    /// <param name="lasts">Whether the silo that accepted a weaker write has kept its membership and its disk since then.</param>
    public void CheckWeak(string register, LastWriterWins? found, Func<WeakWrite, bool> lasts)
    {
        var strong = Strong.Where(call => call.Register == register).ToList();
        var weak = Weak.Where(write => write.Register == register).ToList();
        var (version, value) = strong
            .Where(call => call is { End: not null, Writes: not null })
            .Select(call => (Version: new WeakVersion(call.Version, default), Value: call.Seen))
            .Concat(weak.Where(write => write.IsDurable && lasts(write)).Select(write => (write.Version, write.Value)))
            .DefaultIfEmpty()
            .Max();
        var isPresent = NumberOf(found?.Value) != 0;
        if (isPresent && found!.Version < version)
            throw new SimulationFailedException($"{register} returned: it has {found.Version} in the end, after a write of {version}.");
        var mayBeDeleted = strong.Exists(call => call is { Writes: 0, End: null })
            || weak.Exists(write => write.Value == 0 && write.Version > version);
        if (!isPresent && value != 0 && !mayBeDeleted)
            throw new SimulationFailedException($"A weaker reader lost {register}: it is absent in the end, after a write of {version}.");
    }

    private static void Refuse(IEnumerable<IEnumerable<StrongCall>> groups, string what)
    {
        if (groups.FirstOrDefault() is { } calls)
            throw new SimulationFailedException($"{what}: {string.Join("; ", calls)}.");
    }
}

/// <summary>A strong read, or a write of a value.</summary>
internal sealed record StrongCall(string Register, long? Writes, TimeSpan Start)
{
    /// <summary>Null while the outcome is not known.</summary>
    public TimeSpan? End { get; set; }

    /// <summary>The version that a write was computed from.</summary>
    public Carstamp Over { get; set; }

    public Carstamp Version { get; set; }

    public long Seen { get; set; }
}

/// <summary>A weaker write, accepted by a silo that believed it was a member in the given epoch.</summary>
internal sealed record WeakWrite(string Register, WeakVersion Version, long Value, ReplicaMember Member, long Epoch)
{
    public bool IsDurable { get; set; }
}
