using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>A feature's histogram. Its gradients, hessians and counts each take only the bytes that their largest one needs.</summary>
internal sealed class BinSumsForm : PackForm
{
    private const int Fields = BinSums.Bytes / sizeof(long);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public override void Write(PackWriter writer, object? value)
    {
        var bins = (BinSums[])value!;
        var sums = MemoryMarshal.Cast<BinSums, long>(bins.AsSpan());
        writer.Write(checked((byte)(bins.Length - 1)));
        Span<byte> bytes = stackalloc byte[(bins.Length + 1) * sizeof(long)];
        for (var field = 0; field < Fields; field++)
        {
            long magnitudes = 0, bits = 0;
            for (var i = field; i < sums.Length; i += Fields)
                (magnitudes, bits) = (magnitudes | (sums[i] ^ (sums[i] >> 63)), bits | sums[i]);

            // Sums of single-precision numbers often end in zeros. The width includes a bit for the sign.
            var zeros = BitOperations.TrailingZeroCount(bits) & 63;
            var width = (BitOperations.Log2((ulong)magnitudes >> zeros) + 1) / 8 + 1;
            for (int i = field, at = 0; i < sums.Length; i += Fields, at += width)
                BinaryPrimitives.WriteInt64LittleEndian(bytes.Slice(at, sizeof(long)), sums[i] >> zeros);
            writer.Write([(byte)zeros, (byte)width]);
            writer.Write(bytes[..(bins.Length * width)]);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public override object Read(PackReader reader)
    {
        var bins = new BinSums[reader.Byte() + 1];
        var sums = MemoryMarshal.Cast<BinSums, long>(bins.AsSpan());
        Span<byte> bytes = stackalloc byte[(bins.Length + 1) * sizeof(long)];
        for (var field = 0; field < Fields; field++)
        {
            int zeros = reader.Byte(), width = reader.Byte(), unused = 64 - 8 * width;
            reader.Take(bins.Length * width).CopyTo(bytes);
            for (int i = field, at = 0; i < sums.Length; i += Fields, at += width)
                sums[i] = BinaryPrimitives.ReadInt64LittleEndian(bytes.Slice(at, sizeof(long))) << unused >> unused << zeros;
        }
        return bins;
    }
}
