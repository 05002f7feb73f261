using Cluster.Learning;

namespace Cluster.Referees;

/// <summary>LightGBM trains on the same postal codes and products, and ONNX Runtime runs our models.</summary>
public sealed class CategoryTests(RefereedCluster cluster) : IDisposable
{
    private const string Script = """
        import json, sys, lightgbm, numpy, pandas
        from sklearn.metrics import roc_auc_score
        from sklearn.model_selection import train_test_split
        n, codes, noise, random = int(sys.argv[2]), int(sys.argv[3]), float(sys.argv[4]), numpy.random.RandomState(1)
        x, zip, product = random.normal(size=n), random.randint(codes, size=n), (codes * random.rand(n) ** 3).astype(int)
        y = x + random.normal(size=codes)[zip] + x * random.normal(size=codes)[product] + 3 * (zip < 9) + noise * random.normal(size=n)
        table = pandas.DataFrame({'x': x, 'zip': [None if i < 9 else f'{7 * i:05}' for i in zip], 'product': [f'p{i}' for i in product]})
        table.assign(price=y, sold=y > 1).to_csv(sys.argv[1], index=False, na_rep='NA')
        a, b, ya, yb = train_test_split(table.astype({'zip': 'category', 'product': 'category'}), y, random_state=3)
        settings = dict(verbose=-1, n_jobs=1)
        print(json.dumps([
            lightgbm.LGBMRegressor(**settings).fit(a, ya).score(b, yb),
            roc_auc_score(yb > 1, lightgbm.LGBMClassifier(**settings).fit(a, ya > 1).predict_proba(b)[:, 1])]))
        """;

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongestTheory]
    [InlineData(9000, 300, 3)]
    [InlineData(20_000, 1500, 0.3)]
    public async Task Boosting_ManyCategories_IsWithinTwoHundredthsOfLightGbm_AndRunsInOnnxRuntime(int rows, int codes, double noise)
    {
        var (check, file) = (new OnnxCheck(cluster.Client, _folder.Path), _folder.File("sales.csv"));
        var theirs = await Python.RunAsync(Script, file, $"{rows}", $"{codes}", $"{noise}");
        var train = (await cluster.Client.Learning.ReadAsync(file, new() { Categories = ["zip"] }, Token)).TrainTestSplit(0.25, 3).Train;
        var test = (await cluster.Client.Learning.ReadAsync(file, null, Token)).TrainTestSplit(0.25, 3).Test;

        var price = await new HistGradientBoostingRegressor { RandomState = 1 }.FitAsync(train.Drop("sold"), "price", null, Token);
        var sold = await new HistGradientBoostingClassifier { RandomState = 1 }.FitAsync(train.Drop("price"), "sold", null, Token);

        var (r2, area) = ((await price.ScoreAsync(test, Token)).Score, (await sold.ScoreAsync(test, Token)).RocAuc);
        Assert.True(r2 > theirs[0].GetDouble() - 0.02 && area > theirs[1].GetDouble() - 0.02, $"{r2} and {area}, against {theirs}");
        var samples = OnnxCheck.Rows(file).Take(500).Select(row => row.Where(field => field.Key != "sold").ToDictionary());
        await check.AddAsync("price", price, [.. samples, [], new() { ["zip"] = "70", ["product"] = "new" }]);
        await check.AssertSameAnswersAsync();
    }

    [LongestTheory]
    [InlineData(9000, 300, 0.3)]
    [InlineData(30_000, 1200, 0.3)]
    [InlineData(30_000, 1200, 3)]
    [InlineData(100_000, 500, 1)]
    [InlineData(200_000, 8000, 1)]
    public Task Boosting_OtherTables_IsWithinTwoHundredthsOfLightGbm(int rows, int codes, double noise) =>
        Boosting_ManyCategories_IsWithinTwoHundredthsOfLightGbm_AndRunsInOnnxRuntime(rows, codes, noise);

    [LongFact]
    public async Task Booleans_InEverySpelling_MeanTheSameInOnnxRuntime()
    {
        var check = new OnnxCheck(cluster.Client, _folder.Path);
        var rows = "true True TRUE false False FALSE".Split(' ').Select(one => new Dictionary<string, string> { ["flag"] = one }).ToList();
        foreach (var file in new[] { "flag.csv", "flag.parquet" })
        {
            var path = Path.Combine(Repository.Root, "tests/data/learning/pitfalls", file);
            var table = await cluster.Client.Learning.ReadAsync(path, null, Token);
            await check.AddAsync(file, await new HistGradientBoostingRegressor().FitAsync(table, "y", null, Token), rows);
            await check.AddAsync(file, await new Pipeline(new OneHotEncoder(), new Ridge()).FitAsync(table, "y", null, Token), rows);
        }

        await check.AssertSameAnswersAsync();
    }
}
