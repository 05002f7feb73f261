namespace Cluster.Silo.Registers.Protocol;

/// <summary>Identifies a proposed change.</summary>
/// <param name="Author">The attempt that made it.</param>
/// <param name="Base">The version that it was to follow. Each version has at most one chosen successor.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ProposedChange")]
internal readonly record struct ProposedChange([property: Id(0)] OperationId Author, [property: Id(1)] Carstamp Base);

/// <summary>
/// The latest decided changes on a shard's replica. An overtaken proposer uses them to learn the outcome of its own change. They are kept
/// in memory only: losing one leaves an outcome unknown, but never produces a wrong one.
/// </summary>
internal sealed class RecentChanges
{
    private const int Length = 256;

    private readonly (string Register, OperationId Author, Carstamp? Base)[] _last = new (string, OperationId, Carstamp?)[Length];
    private int _next;

    /// <summary>Records that a decided value became current.</summary>
    /// <param name="register">The register.</param>
    /// <param name="accepted">The replica's last accepted proposal. If it produced this value, it supplies the base.</param>
    /// <param name="author">The attempt that produced the value.</param>
    public void Add(string register, Proposal? accepted, OperationId author)
    {
        _last[_next] = (register, author, accepted is not null && accepted.Result.Author == author ? accepted.Base : null);
        _next = (_next + 1) % Length;
    }

    /// <summary>
    /// Returns true if the change was chosen, false if another was chosen on its base (so it never will be), and null if unknown.
    /// </summary>
    public bool? Find(string register, ProposedChange change)
    {
        bool? found = null;
        foreach (var (name, author, follows) in _last)
        {
            if (name != register)
                continue;
            if (author == change.Author)
                return true;
            if (follows == change.Base)
                found = false;
        }

        return found;
    }
}
