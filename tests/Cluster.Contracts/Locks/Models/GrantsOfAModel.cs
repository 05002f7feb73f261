namespace Cluster.Contracts.Locks;

/// <summary>
/// Records the grants of a simulation. Each token must be unique, and greater than all tokens granted before it was requested.
/// </summary>
internal sealed class GrantsOfAModel
{
    private readonly HashSet<long> _tokens = [];

    public int Count => _tokens.Count;

    /// <summary>The highest token so far. Read it before requesting the lock.</summary>
    public long Newest { get; private set; }

    public void Add(long token, long newestBefore)
    {
        if (token <= newestBefore)
            throw new InvalidOperationException($"The token {token} was given to one who asked after {newestBefore} had been given.");
        if (!_tokens.Add(token))
            throw new InvalidOperationException($"The token {token} was given twice.");
        Newest = Math.Max(Newest, token);
    }

    public static void AtMostOne(int holders)
    {
        if (holders > 1)
            throw new InvalidOperationException($"{holders} hold the lock at once.");
    }
}
