namespace Cluster.Query;

/// <summary>
/// Keeps what was derived from the text of recent queries. Programs repeat a query with different parameters, and parsing takes a fifth as
/// long as a small query.
/// </summary>
internal sealed class TextCache<T>
{
    private const int MaxCount = 128;
    private const int MaxLength = 8 << 10;

    private readonly Dictionary<string, T> _known = new(StringComparer.Ordinal);

    public T Get(string text, Func<T> create)
    {
        if (text.Length > MaxLength)
            return create();

        if (_known.Count == MaxCount)
            _known.Clear();

        return _known.TryGetValue(text, out var known) ? known : _known[text] = create();
    }
}
