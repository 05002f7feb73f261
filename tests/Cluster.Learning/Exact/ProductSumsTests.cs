using System.Numerics;

namespace Cluster.Learning.Training;

public sealed class ProductSumsTests
{
    [Fact]
    public void Add_ColumnsOfAllFormats_GivesTheSumsOfBigIntegers()
    {
        var random = new MersenneTwister(1);
        // One, two and three slices; 1,300 rows are not a whole number of groups.
        var columns = new[] { 1 << 19, 1L << 40, 1L << 53, 3, 1L << 53 }
            .Select(bound => Enumerable.Range(0, 1300).Select(_ => (double)(random.NextBelow(2 * bound) - bound)).ToArray()).ToArray();
        var slices = new SlicedColumns([.. columns.Select(column => SliceFormat.For(ColumnRange.Of(column, 0)))]);
        var other = new SlicedColumns(slices.Formats[..3]);
        Assert.Equal([1, 2, 3, 1, 3], slices.Formats.Select(format => format.Slices));
        var (same, different) = (new ProductSums(slices, slices), new ProductSums(other, slices));
        for (var start = 0; start < 1300; start += SlicedColumns.Rows)
        {
            var end = Math.Min(1300, start + SlicedColumns.Rows);
            for (var i = 0; i < columns.Length; i++)
                slices.Set(i, columns[i].AsSpan(start..end));
            for (var i = 0; i < 3; i++)
                other.Set(i, columns[i].AsSpan(start..end));
            same.Add();
            different.Add();
        }

        var (sums, otherSums) = (same.ToArray(), different.ToArray());
        for (var i = 0; i < columns.Length; i++)
        {
            for (var j = 0; j < columns.Length; j++)
            {
                var expected = columns[i].Zip(columns[j], (one, two) => new BigInteger(one) * new BigInteger(two))
                    .Aggregate(BigInteger.Add);
                var unit = slices.Formats[i].Unit + slices.Formats[j].Unit;
                Assert.Equal(expected, Whole(sums[ProductSums.SymmetricIndex(columns.Length, i, j)], unit));
                if (i < 3)
                    Assert.Equal(expected, Whole(otherSums[i * columns.Length + j], unit));
            }
        }
    }

    [Fact]
    public void Plus_PartsOfBothSigns_CarriesIntoTheUpperHalf()
    {
        var random = new MersenneTwister(2);
        var (sum, expected) = (default(ExactSum), BigInteger.Zero);
        for (var i = 0; i < 10_000; i++)
        {
            var (value, shift) = (random.NextBelow(1L << 62) - (1L << 61), (int)random.NextBelow(128));
            sum += ExactSum.Shifted(value, shift);
            expected += (BigInteger)value << shift;
            Assert.Equal(expected, sum.ToBigInteger());
        }
    }

    private static BigInteger Whole(ExactSum sum, int unit) => unit < 0 ? sum.ToBigInteger() >> -unit : sum.ToBigInteger() << unit;
}
