using System.Security.Cryptography;
using Cluster.Silo.Stores.Results;

namespace Cluster.Silo.Data.Results;

/// <summary>
/// Computes a result's totals and hash from its pairs in key order. The hash is the SHA-256 of the lines <c>key TAB value LF</c>, with
/// unescaped keys. The empty key is reported separately.
/// </summary>
internal sealed class ResultDigest : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly TsvFormat _lines = new(escapes: false);
    private readonly ByteWriter _writer;
    private Int128 _total;

    public ResultDigest() => _writer = new ByteWriter(_hash.AppendData);

    /// <summary>The sum of the values, clamped to 64 bits.</summary>
    public long Total => (long)Int128.Clamp(_total, long.MinValue, long.MaxValue);

    public long Distinct { get; private set; }

    public long Empty { get; private set; }

    public void Add(ReadOnlySpan<byte> key, long value)
    {
        if (key.IsEmpty)
        {
            Empty = value;
            return;
        }

        Distinct++;
        _total += value;
        _lines.Write(_writer, key, value);
    }

    /// <summary>The hash, in lower-case hex.</summary>
    public string Finish()
    {
        _writer.Flush();
        return Convert.ToHexStringLower(_hash.GetHashAndReset());
    }

    public void Dispose() => _hash.Dispose();
}
