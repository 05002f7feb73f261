using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Cluster.Learning.Training;

/// <summary>Checks that models are bit-identical for any partitioning of a table and any merge order.</summary>
internal static class Bits
{
    public static string Hash(params IEnumerable<double>[] numbers) =>
        Convert.ToHexString(SHA256.HashData(MemoryMarshal.AsBytes(numbers.SelectMany(part => part).ToArray().AsSpan())));

    /// <summary>
    /// Trains with 1, 2, 3, 7 and 64 uneven blocks, merged forwards, backwards and on two threads, and returns the one hash of all models.
    /// </summary>
    public static string HashOfAll<TModel>(FeatureBlock table, Func<TrainingStep<TModel>> start, Func<TModel, string> hash)
    {
        var hashes = new List<string>();
        foreach (var count in new[] { 1, 2, 3, 7, 64 })
        {
            var blocks = Tables.Cut(table, count);
            hashes.Add(hash(Tables.Train(start(), blocks)));
            hashes.Add(hash(Tables.Train(start(), [.. blocks.Reverse()])));
            hashes.Add(hash(LocalTraining.Run(start(), blocks, threads: 2, TestContext.Current.CancellationToken)));
        }
        return Assert.Single(hashes.Distinct());
    }
}
