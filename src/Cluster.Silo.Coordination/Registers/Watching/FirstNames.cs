namespace Cluster.Silo.Registers.Watching;

/// <summary>Keeps the first keys in name order, up to a limit, from an input of any size.</summary>
internal sealed class FirstNames(int limit)
{
    private static readonly IComparer<string> LastFirst = Comparer<string>.Create((one, other) => RegisterKeys.Compare(other, one));

    private readonly PriorityQueue<string, string> _keys = new(LastFirst);

    /// <summary>Whether the key is among the first so far.</summary>
    public bool Wants(string key) => _keys.Count < limit || (_keys.TryPeek(out var last, out _) && RegisterKeys.Compare(key, last) < 0);

    public void Add(string key)
    {
        if (_keys.Count < limit)
            _keys.Enqueue(key, key);
        else
            _keys.EnqueueDequeue(key, key);
    }

    /// <summary>The keys in order.</summary>
    public string[] Take() => [.. _keys.UnorderedItems.Select(item => item.Element).Order(RegisterKeys.Order)];
}
