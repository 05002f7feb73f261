using Cluster.Formats;
using static Cluster.Learning.Training.KMeansTests;

namespace Cluster.Learning.Training;

public sealed class PcaTests
{
    [Fact]
    public void Fit_RawAndScaledTables_MatchesScikitLearn()
    {
        foreach (var (table, golden) in Goldens("pca.json"))
        {
            var model = Fit(table);
            var rows = model.Transform(Tables.Take(table, [0, 1, 2]));

            AssertNear(golden.GetProperty("explained_variance").Numbers(), model.Variances);
            AssertNear(golden.GetProperty("first_ratios").Numbers(), model.Ratios[..3]);
            for (var i = 0; i < 3; i++)
            {
                AssertNear(golden.GetProperty("first_components")[i].Numbers(), model.Components[i]);
                AssertNear(golden.GetProperty("first_rows_projected")[i].Numbers(), PickedRow.Of(rows, i).Values[..3]);
            }
        }
    }

    [Fact]
    public void Fit_AnyBlocksAndProcessor_HasTheSameBits() => Assert.Equal("61CD3CF4337ED19D", Bits.HashOfAll(
        Noise(7001, 7), () => new PcaTrainer().Start(7), model => Bits.Hash([model.Mean, model.Variances, .. model.Components])[..16]));

    [Fact]
    public void Fit_WideTableInAnyBlocksOnAnyProcessor_HasTheSameBits() => Assert.Equal("93BBD2EB32115AFC", Bits.HashOfAll(
        Noise(1700, 75), () => new PcaTrainer().Start(75), model => Bits.Hash([model.Mean, model.Variances, .. model.Components])[..16]));

    [Fact]
    public void Whiten_UnequalScalesAndDependentColumns_GivesUncorrelatedUnitColumns_AndZeros()
    {
        var noise = Noise(3000, 3).Columns;
        double[] flag = [.. noise[2].Select(Math.Floor)];
        var table = Table(
            [.. noise[0].Select(x => 1.7e18 + 1e16 * x)], [.. noise[1].Zip(noise[0], (x, y) => 1e-6 * (x + y))],
            flag, [.. flag.Select(x => 1 - x)], [.. flag.Select(_ => 0.1)]);

        var model = Fit(table, new() { Whiten = true });
        var made = model.Transform(table).Columns;

        AssertOrthogonal(model.Components, 1);
        AssertOrthogonal(made[..3], table.Rows - 1);
        Assert.Equal([0], made[3..].SelectMany(column => column).Distinct());
    }

    [Fact]
    public void Fit_LargeOffset_KeepsTheVariances()
    {
        var table = Table(Tables.Read("digits").Columns[18..22]);

        AssertNear(Fit(table).Variances, Fit(Table([.. table.Columns.Select(all => Array.ConvertAll(all, x => x + 1e15))])).Variances);
    }

    [Fact]
    public void Fit_FewerRowsThanColumns_HasAComponentPerRow()
    {
        var model = Fit(Noise(5, 30));

        AssertNear([5, 1, 0], [model.Components.Length, model.Ratios.Sum(), model.Variances[^1]]);
        AssertOrthogonal(model.Components, 1);
        Assert.Throws<TableException>(() => Fit(Noise(5, 30), new() { NComponents = 6 }));
    }

    [Theory]
    [InlineData(1024, double.NaN)]
    [InlineData(1100, double.PositiveInfinity)]
    [InlineData(1999, double.NaN)]
    public void Fit_BadCell_NamesIt(int row, double value)
    {
        var table = Noise(2000, 3);
        table.Columns[1][row] = value;

        var error = Assert.Throws<InvalidCellException>(() => Fit(table));

        Assert.Equal((1, row), (error.Column!.Value, (int)error.Row));
    }

    [Fact]
    public void Fit_BadSettingsOrEqualRows_IsRefused()
    {
        Assert.All([0, -1, 1.5, 4, double.NaN], bad => Assert.Throws<TableException>(() => new PcaTrainer { NComponents = bad }.Start(3)));
        Assert.Throws<TableException>(() => new PcaTrainer().Start(1025));
        Assert.Throws<TableException>(() => Fit(Table([0.1, 0.1, 0.1])));
    }

    private static Projection Fit(FeatureBlock table, PcaTrainer? options = null) =>
        Tables.Train((options ?? new()).Start(table.Columns.Length), Tables.Cut(table, 3));

    internal static FeatureBlock Noise(int rows, int columns)
    {
        var random = new MersenneTwister(1);
        return Table([.. Enumerable.Range(0, columns).Select(_ => Array.ConvertAll(new int[rows], _ => 2 * random.NextDouble()))]);
    }

    private static void AssertOrthogonal(double[][] vectors, double squares)
    {
        foreach (var one in vectors)
            Assert.All(vectors, other => Assert.Equal(one == other ? 1 : 0, one.Zip(other, (x, y) => x * y).Sum() / squares, 1e-9));
    }
}
