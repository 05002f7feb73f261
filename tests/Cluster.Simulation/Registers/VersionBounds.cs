using Cluster.Silo.Registers.Protocol;

namespace Cluster.Simulation.Registers;

/// <summary>Checks bounded reads against the writes acknowledged before them.</summary>
internal sealed class VersionBounds
{
    private readonly List<(string Register, Carstamp Version, long End)> _writes = [];
    private readonly List<(string Register, Carstamp Version, long Bound, long Claimed, long Start)> _reads = [];

    /// <summary>The number of reads that reported possibly missing a write in flight.</summary>
    public int Behind => _reads.Count(read => read.Claimed > 0);

    public void Wrote(string register, Carstamp version, long end) => _writes.Add((register, version, end));

    /// <summary>Records a bounded read.</summary>
    /// <param name="register">The register.</param>
    /// <param name="version">The version that it returned.</param>
    /// <param name="bound">How many newer versions the read was allowed to miss.</param>
    /// <param name="claimed">How many versions the read reported that it may have missed.</param>
    /// <param name="start">When it was called.</param>
    public void Read(string register, Carstamp version, long bound, long claimed, long start) =>
        _reads.Add((register, version, bound, claimed, start));

    /// <summary>Describes the first read that missed more acknowledged writes than allowed or reported. Null if there is none.</summary>
    public string? Check()
    {
        foreach (var read in _reads)
        {
            var missed = _writes.Count(write => write.Register == read.Register && write.End < read.Start && write.Version > read.Version);
            if (missed > Math.Min(read.Bound, read.Claimed))
            {
                return $"A read of {read.Register} at {read.Start} gave version {read.Version} and missed {missed} versions, though it "
                    + $"might miss {read.Bound} and reported {read.Claimed}.";
            }
        }

        return null;
    }
}
