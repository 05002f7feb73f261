using System.Text;
using Cluster.Data;

namespace Cluster.Silo.Data.Results;

/// <summary>
/// Collects the first entries of a result sorted by value. Their count and size are limited, because every status includes them.
/// </summary>
internal sealed class TopEntries(int limit)
{
    /// <summary>The maximum total size of the keys.</summary>
    public const int MaxKeyBytes = 4 << 20;

    private readonly List<JobEntry> _entries = [];
    private long _keyBytes;

    public IReadOnlyList<JobEntry> Entries => _entries;

    public void Add(ReadOnlySpan<byte> key, long value)
    {
        if (_entries.Count < limit && !key.IsEmpty && (_keyBytes += key.Length) <= MaxKeyBytes)
            _entries.Add(new JobEntry(Encoding.UTF8.GetString(key), value));
    }
}
