using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>
/// Greedy k-means++, with scikit-learn's random numbers. A row weighs its squared distance to the nearest center so far. Each new center is
/// the best of a few candidates that are drawn by weight.
/// </summary>
/// <remarks>
/// A center takes two passes: one sums the weights of buckets of consecutive rows, and one fetches the buckets in which the draws fall.
/// Weights are rounded up to integers, so their sums do not depend on the order.
/// </remarks>
internal sealed record Seeding(KMeansRun Run, double[][] Centers)
{
    /// <summary>Weights are scaled so that their sum stays near two to this power.</summary>
    private const int Bits = 60;

    private int Trials => 2 + (int)Math.Log(Run.Options.NClusters);

    /// <summary>There are about as many buckets as rows in each.</summary>
    private int BucketBits => (int)(long.Log2(Run.Rows) + 1) / 2;

    public static TrainingStep<Clustering> Start(KMeansRun run)
    {
        var seeding = new Seeding(run, []);
        var position = (long)(seeding.Draw(0, 1)[0] * run.Rows);
        return new FirstPass(seeding, run.Options.Positions is { } positions ? Array.IndexOf(positions, (int)position) : position);
    }

    private static double ScaleFor(double total) => Math.ScaleB(1, Bits - Math.Max(Math.ILogB(total), -960));

    private static long Weight(double distance, double scale) => double.ConvertToIntegerNative<long>(Math.Ceiling(distance * scale));

    // AVX2 cannot convert doubles to longs. Adding a large constant moves each half of an integer to the low bits of a double.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector<long> Integers(Vector<double> values)
    {
        var (low, high) = (Vector.Create(1.5 * (1L << 52)), Vector.Create(1.5 * (1L << 52) * (1L << 32)));
        var upper = values + high;
        return (Vector.AsVectorInt64(upper) << 32) + Vector.AsVectorInt64(values - (upper - high) + low) - Vector.AsVectorInt64(low);
    }

    private long PositionOf(long row) => Run.Options.Positions is { } positions ? positions[row] : row;

    // A step is immutable, so it replays the generator. All starts share one sequence.
    private double[] Draw(int skipped, int count)
    {
        var random = new MersenneTwister(Run.Options.RandomState);
        for (var i = Run.Number * (1L + (Run.Options.NClusters - 1) * Trials) + skipped; i > 0; i--)
            random.NextDouble();
        return [.. Enumerable.Range(0, count).Select(_ => random.NextDouble())];
    }

    private sealed record FirstPass(Seeding Seeding, long Row) : Pass<Clustering, PickedRows>
    {
        protected override PickedRows ComputeBlock(FeatureBlock block) => PickedRows.Of(block, [Row]);

        protected override TrainingStep<Clustering> Next(PickedRows merged) =>
            new WeighPass(Seeding, merged.InOrder(), ScaleFor(Seeding.Run.Diameter * Seeding.Run.Rows));
    }

    /// <summary>For each candidate, the weight that each bucket would have with it as a center.</summary>
    private sealed record BucketWeights(long[][] Sums) : Partial
    {
        public override Partial Merge(Partial other)
        {
            foreach (var (sums, added) in Sums.Zip(((BucketWeights)other).Sums))
            {
                for (var i = 0; i < sums.Length; i++)
                    sums[i] += added[i];
            }
            return this;
        }
    }

    private sealed record WeighPass(Seeding Seeding, double[][] Candidates, double Scale) : Pass<Clustering, BucketWeights>
    {
        public override StepNote Note => Seeding.Run.Note;

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        protected override BucketWeights ComputeBlock(FeatureBlock block)
        {
            var sums = Array.ConvertAll(Candidates, _ => new long[(Seeding.Run.Rows >> Seeding.BucketBits) + 1]);
            var state = Seeding.Run.Blocks.Seeds(block);
            Span<double> distances = stackalloc double[NearestCenters.Rows];
            lock (state)
            {
                var added = state.Advance(Seeding.Centers);
                for (var start = 0; start < block.Rows; start += NearestCenters.Rows)
                {
                    var nearest = state.Nearest.AsSpan(start, Math.Min(NearestCenters.Rows, block.Rows - start));
                    foreach (var center in added)
                    {
                        Distances.To(center, block.Columns, start, distances[..nearest.Length]);
                        for (var row = 0; row < nearest.Length; row++)
                            nearest[row] = double.MinNative(nearest[row], distances[row]);
                    }
                    for (var candidate = 0; candidate < sums.Length; candidate++)
                    {
                        Distances.To(Candidates[candidate], block.Columns, start, distances[..nearest.Length], candidate + 1);
                        Add(block.FirstRow + start, nearest, distances, sums[candidate]);
                    }
                }
            }
            return new BucketWeights(sums);
        }

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        private void Add(long first, ReadOnlySpan<double> nearest, ReadOnlySpan<double> distances, long[] buckets)
        {
            var (bits, scale, positions, row) = (Seeding.BucketBits, Scale, Seeding.Run.Options.Positions, 0);
            if (positions is null && first >> bits == (first + nearest.Length - 1) >> bits)
            {
                var ones = MemoryMarshal.Cast<double, Vector<double>>(nearest);
                var others = MemoryMarshal.Cast<double, Vector<double>>(distances);
                var (sum, scales) = (Vector<long>.Zero, Vector.Create(scale));
                for (var i = 0; i < ones.Length; i++)
                    sum += Integers(Vector.Ceiling(Vector.MinNative(ones[i], others[i]) * scales));
                buckets[first >> bits] += Vector.Sum(sum);
                row = ones.Length * Vector<double>.Count;
            }
            for (; row < nearest.Length; row++)
                buckets[(positions?[first + row] ?? first + row) >> bits] += Weight(double.MinNative(nearest[row], distances[row]), scale);
        }

        protected override TrainingStep<Clustering> Next(BucketWeights merged)
        {
            var (best, weights) = merged.Sums.Index().MinBy(sums => sums.Item.Sum());
            var (total, next) = (weights.Sum(), Seeding with { Centers = [.. Seeding.Centers, Candidates[best]] });
            var (found, wanted) = (next.Centers.Length, Seeding.Run.Options.NClusters);
            if (found == wanted)
                return new LloydPass(next.Run, next.Centers);
            if (total == 0)
                throw new TableException($"{wanted} clusters need as many different rows, and the table has {found}. Lower NClusters.");

            // Once a far outlier is a center, the weights of the other rows have too few digits at this scale.
            var scale = ScaleFor(total / Scale);
            if (scale / Scale > 1024)
                return new WeighPass(Seeding, [Candidates[best]], scale);
            return new DrawPass(next, Array.ConvertAll(next.Draw(1 + (found - 1) * next.Trials, next.Trials), Locate), Scale, scale);

            (int Bucket, long Weight) Locate(double draw)
            {
                var (bucket, rest) = (0, Math.Clamp((long)(draw * total), 1, total));
                while (rest > weights[bucket])
                    rest -= weights[bucket++];
                return (bucket, rest);
            }
        }
    }

    /// <summary>For each draw, finds the row at which the running sum of its bucket reaches its weight.</summary>
    private sealed record DrawPass(Seeding Seeding, (int Bucket, long Weight)[] Draws, double Scale, double NextScale)
        : Pass<Clustering, PickedRows>
    {
        protected override PickedRows ComputeBlock(FeatureBlock block)
        {
            var (rows, bits) = (new List<PickedRow>(), Seeding.BucketBits);
            var isDrawn = new bool[(Seeding.Run.Rows >> bits) + 1];
            foreach (var (bucket, _) in Draws)
                isDrawn[bucket] = true;
            for (var row = 0; row < block.Rows; row++)
            {
                var position = Seeding.PositionOf(block.FirstRow + row);
                if (isDrawn[position >> bits])
                    rows.Add(PickedRow.Of(block, row) with { Number = position });
                else if (Seeding.Run.Options.Positions is null)
                    row += (int)(~position & ((1 << bits) - 1));
            }
            return new PickedRows(rows);
        }

        protected override TrainingStep<Clustering> Next(PickedRows merged)
        {
            return new WeighPass(Seeding, Array.ConvertAll(Draws, Find), NextScale);

            double[] Find((int Bucket, long Weight) draw)
            {
                var bucket = new PickedRows(merged.Rows.FindAll(row => row.Number >> Seeding.BucketBits == draw.Bucket));
                var (distances, sum) = (new Centroids(Seeding.Centers).Assign(bucket.ToBlock()).Distances, 0L);
                return bucket.InOrder()[Array.FindIndex(distances, distance => (sum += Weight(distance, Scale)) >= draw.Weight)];
            }
        }
    }
}
