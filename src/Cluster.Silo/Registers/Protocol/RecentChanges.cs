namespace Cluster.Silo.Registers.Protocol;

/// <summary>A change as its proposer knows it.</summary>
/// <param name="Author">The attempt that made it.</param>
/// <param name="Base">The version that it was to follow. Each version has at most one chosen successor.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ProposedChange")]
internal readonly record struct ProposedChange([property: Id(0)] OperationId Author, [property: Id(1)] Carstamp Base);

/// <summary>
/// The changes of a shard's registers that a replica took over last. A proposer that another one has overtaken learns from them what became
/// of its own change. They are in memory only: what is forgotten leaves the question open, and never answers it wrongly.
/// </summary>
internal sealed class RecentChanges
{
    private const int Length = 256;

    private readonly (string Register, OperationId Author, Carstamp? Base)[] _last = new (string, OperationId, Carstamp?)[Length];
    private int _next;

    /// <summary>A decided value becomes current.</summary>
    /// <param name="register">The register.</param>
    /// <param name="accepted">
    /// The last proposal that the replica has accepted: where it is the value's own, it tells what the value follows.
    /// </param>
    /// <param name="author">Who made the value.</param>
    public void Add(string register, Proposal? accepted, OperationId author)
    {
        _last[_next] = (register, author, accepted is not null && accepted.Result.Author == author ? accepted.Base : null);
        _next = (_next + 1) % Length;
    }

    /// <summary>
    /// True: the change was chosen. False: another one was chosen in its place, so that it never was and never will be. Null: not known
    /// here.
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
