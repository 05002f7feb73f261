using System.IO.Compression;
using System.Text;
using Cluster.Formats;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Cluster.Tests.Formats;

/// <summary>Makes the bytes of files.</summary>
internal static class Packed
{
    public static Encoding EncodingOf(string name) => TextFormat.Of(name).CodePage is var codePage
        && CodePagesEncodingProvider.Instance.GetEncoding(codePage) is { } legacy ? legacy : Encoding.GetEncoding(codePage);

    public static byte[] Gzip(byte[] content)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Optimal))
            gzip.Write(content);

        return compressed.ToArray();
    }

    /// <summary>With a checksum, as the program zstd writes it.</summary>
    public static byte[] Zstd(byte[] content)
    {
        using var compressor = new Compressor();
        compressor.SetParameter(ZSTD_cParameter.ZSTD_c_checksumFlag, 1);
        return compressor.Wrap(content).ToArray();
    }
}
