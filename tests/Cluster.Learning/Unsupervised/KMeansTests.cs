using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Cluster.Formats;

namespace Cluster.Learning.Training;

public sealed class KMeansTests
{
    private static readonly JsonElement References = JsonElement.Parse(File.ReadAllText(Tables.PathOf("clusters.json")));

    /// <summary>Reads a file of scikit-learn's results, and pairs each result with its raw or scaled table.</summary>
    internal static IEnumerable<(FeatureBlock Table, JsonElement Golden)> Goldens(string file) =>
        from result in JsonElement.Parse(File.ReadAllText(Tables.PathOf(file))).GetProperty("results").EnumerateObject()
        let name = result.Name.Split('/')
        let table = Tables.Read(name[0])
        select (name[1] == "scaled" ? Tables.Standardise(table, table) : table, result.Value);

    internal static FeatureBlock Table(params double[][] columns) => new(0, columns, new double[columns[0].Length]);

    internal static void AssertNear(IEnumerable<double> expected, IEnumerable<double> actual) =>
        Assert.Equal(expected, actual, (one, other) => Math.Abs(one - other) <= 1e-9 * Math.Abs(one) + 1e-11);

    [Fact]
    public void Fit_GivenCenters_MatchesScikitLearn()
    {
        foreach (var (table, golden) in Goldens("kmeans.json"))
        {
            var init = Array.ConvertAll(golden.GetProperty("init_rows").Numbers(), row => PickedRow.Of(table, (int)row).Values);
            var found = Fit(new KMeansTrainer { NClusters = init.Length, Init = init }, table);

            // Where rows are equally far from two centers, scikit-learn's rounding decides.
            Assert.Equal(1, found.Totals.Inertia / golden.GetProperty("inertia").GetDouble(), 0.03);
            if (!golden.GetProperty("stable").GetBoolean())
                continue;
            var labels = Encoding.ASCII.GetBytes(string.Join('\n', found.Model.Assign(table).Labels) + "\n");
            Assert.Equal(golden.GetProperty("labels_sha256").GetString(), Convert.ToHexStringLower(SHA256.HashData(labels)));
            AssertNear(golden.GetProperty("centres").EnumerateArray().SelectMany(Tables.Numbers), found.Model.Centers.SelectMany(x => x));
            AssertMatches(golden, found);
        }
    }

    [Theory]
    [InlineData("wine")]
    [InlineData("breast_cancer")]
    [InlineData("diabetes")]
    [InlineData("digits")]
    public void Fit_SameRandomState_HasScikitLearnsClustersAndSilhouette(string name)
    {
        var table = Tables.Read(name);
        table = Tables.Standardise(table, table);
        foreach (var (clusters, starts, seed) in new[] { (2, 1, 0u), (3, 10, 1u), (8, 1, 42u), (21, 2, 7u) })
        {
            var golden = References.GetProperty($"{name}/{clusters}/{starts}/{seed}");
            var found = Fit(new KMeansTrainer { NClusters = clusters, NInit = starts, RandomState = seed }, table);

            AssertMatches(golden, found);
            Assert.Equal(golden.GetProperty("silhouette").GetDouble(), Sample(found, table).Silhouette!.Value, 1e-9);
        }
    }

    [Fact]
    public void Fit_EmptyClustersOrAnEarlyEnd_MatchesScikitLearn()
    {
        var table = Tables.Read("wine");
        var first = PickedRow.Of(table, 0).Values;
        double[][] init = [first, [.. first.Select(x => x + 1e4)], PickedRow.Of(table, 100).Values, [.. first.Select(x => x - 1e4)]];

        AssertMatches(References.GetProperty("empty"), Fit(new KMeansTrainer { NClusters = 4, Init = init }, table));
        AssertMatches(References.GetProperty("two iterations"), Fit(new KMeansTrainer { MaxIter = 2 }, table));
        AssertMatches(References.GetProperty("loose"), Fit(new KMeansTrainer { Tol = 0.5 }, table));
    }

    [Fact]
    public void Fit_AnyBlocksAndProcessor_HasTheSameBits() => Assert.Equal(
        "F0D2849D2361A4B1", Bits.HashOfAll(Tables.Read("diabetes"), () => new KMeansTrainer { NInit = 2 }.Start(10), Hash));

    [Fact]
    public void Fit_BlocksForgottenAndPassesRepeated_HasTheSameBits()
    {
        // Small integers, so that many distances tie.
        var table = Table(Tables.Read("digits").Columns[18..22]);
        var (options, blocks, random) = (new KMeansTrainer { NInit = 3, Tol = 0 }, Tables.Cut(table, 4), new Random(1));
        var step = options.Start(4);
        while (step is Pass<Clustering> pass)
        {
            pass.Compute(blocks[random.Next(blocks.Length)]);
            var partials = blocks.Select(block => pass.Compute(random.Next(2) == 0 ? block with { } : block));
            step = pass.Complete(partials.Aggregate((one, other) => one.Merge(other)));
        }

        Assert.Equal(Hash(Fit(options, table)), Hash(((Trained<Clustering>)step).Model));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(1e12, true)]
    [InlineData(1e-21, false)]
    [InlineData(1e19, false)]
    public void Screen_RowsNearBorders_NeverConfirmsAWrongCluster(double scale, bool fitsSinglePrecision)
    {
        var random = new Random(1);
        var centers = Array.ConvertAll(new int[11], _ => Array.ConvertAll(new int[30], _ => scale * (1e6 + random.NextDouble())));
        var table = new PickedRows([.. Enumerable.Range(0, 3003).Select(NearBorder)]).ToBlock();
        var (screen, labels) = (new RowScreen(table), new Centroids(centers).Assign(table).Labels);

        for (var step = 1; step < centers.Length; step++)
            Assert.Equal(table.Rows, screen.FindOpen(centers, Array.ConvertAll(labels, label => (label + step) % 11)).Count);
        Assert.Equal(fitsSinglePrecision, screen.FindOpen(centers, labels).Count < 0.8 * table.Rows);

        PickedRow NearBorder(int row)
        {
            var share = 0.5 + Math.Pow(0.1, random.Next(1, 12));
            return new(row, [.. centers[row % 11].Zip(centers[row % 7], (one, other) => one + share * (other - one))]);
        }
    }

    [Fact]
    public void Fit_RowsWeighedByVectorsOrSingly_HasTheSameBits()
    {
        // Only tables of this size have buckets that hold whole vectors of rows.
        var (table, options) = (PcaTests.Noise(40_000, 2), new KMeansTrainer { MaxIter = 4 });

        Assert.Equal(Hash(Fit(options with { Positions = [.. Enumerable.Range(0, table.Rows)] }, table)), Hash(Fit(options, table)));
    }

    [Fact]
    public void Fit_TimestampsAndAFarOutlier_FindsTheSmallClusters()
    {
        var table = Table([-1e15, .. Enumerable.Range(0, 1000).Select(row => 1.7e12 + (row < 998 ? 0 : row - 997))]);

        var found = Fit(new KMeansTrainer { NClusters = 4 }, table);

        Assert.Equal([-1e15, 1.7e12, 1.7e12 + 1, 1.7e12 + 2], found.Model.Centers.Select(center => center[0]).Order());
    }

    [Fact]
    public void Sample_SortedTable_CoversAllClusters_AndOneClusterHasNoSilhouette()
    {
        var table = Table([.. Enumerable.Range(0, 10_000).Select(row => (double)(row / 2500))]);

        var sample = Sample(Fit(new KMeansTrainer { NClusters = 4 }, table), table);

        Assert.Equal([125, 125, 125, 125], sample.Rows.CountBy(point => point.Cluster).Select(count => count.Value));
        Assert.All(sample.Rows, point => Assert.Equal(sample.Centers[point.Cluster], point));
        Assert.Equal(1, sample.Silhouette);
        Assert.Null(Sample(Fit(new KMeansTrainer { NClusters = 1 }, table), table).Silhouette);
    }

    [Fact]
    public void Fit_BadSettingsOrRows_IsRefused()
    {
        AssertRefused("4 rows cannot form 8", new());
        AssertRefused("the table has 2", new() { NClusters = 3 });
        AssertRefused("NClusters is 0", new() { NClusters = 0 });
        AssertRefused("NInit is 0", new() { NInit = 0 });
        AssertRefused("MaxIter is 0", new() { MaxIter = 0 });
        AssertRefused("Tol is", new() { Tol = double.NaN });
        AssertRefused("Init must have", new() { NClusters = 1, Init = [[double.NaN]] });
        AssertRefused("1e100", new() { NClusters = 2 }, 1e200);
        Assert.Throws<TableException>(() => new KMeansTrainer().Start(2001));
        Assert.Throws<TableException>(() => new KMeansTrainer { NClusters = 1000 }.Start(251));

        static void AssertRefused(string text, KMeansTrainer options, double last = 0.1) => Assert.Contains(
            text, Assert.Throws<TableException>(() => Fit(options, Table([0.1, 7, 7, last]))).Message, StringComparison.Ordinal);
    }

    private static Clustering Fit(KMeansTrainer options, FeatureBlock table) =>
        Tables.Train(options.Start(table.Columns.Length), Tables.Cut(table, 3));

    private static ClusterSample Sample(Clustering found, FeatureBlock table) =>
        Tables.Train(ClusterSample.Start(found), Tables.Cut(table, 3));

    private static string Hash(Clustering found) => Bits.Hash([.. found.Model.Centers, [found.Totals.Inertia, found.Iterations]])[..16];

    private static void AssertMatches(JsonElement golden, Clustering found) => AssertNear(
        [golden.GetProperty("inertia").GetDouble(), golden.GetProperty("n_iter").GetDouble(), .. golden.GetProperty("sizes").Numbers()],
        [found.Totals.Inertia, found.Iterations, .. found.Totals.Sizes]);
}
