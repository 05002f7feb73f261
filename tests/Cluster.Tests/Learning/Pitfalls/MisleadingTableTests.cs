using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class MisleadingTableTests(SharedLearningCluster shared) : PitfallTest(shared)
{
    [LongestFact]
    public async Task Auto_RareClass_RanksByRocAuc_OrByTheGivenMetric()
    {
        const string options = "--target churn --model auto --stratify --set ClassWeight=balanced --set NEstimators=20 --set MaxIter=20";

        var fitted = await FitAsync(Table("rare.csv"), options);
        var byLoss = await FitAsync(Table("rare.csv"), $"{options} --folds 2 --metric log-loss");

        var best = fitted.GetProperty("ranking").EnumerateArray().Take(2).Select(model => model.GetProperty("model").GetString());
        Assert.Equal(["linear-svc", "logistic"], best);
        Assert.Equal(0.63, fitted.GetProperty("rocAuc").GetDouble(), 0.01);
        var losses = byLoss.GetProperty("ranking").EnumerateArray().Take(4).Select(model => model.GetProperty("metricScore").GetDouble());
        Assert.Equal(losses.Order(), losses);
    }

    [LongTheory]
    [InlineData("rare.csv --target churn --model logistic --stratify", "baseline: accuracy 0.944", "not beat", "never predicts 'yes'")]
    [InlineData("rare.csv --target age --model tree", "baseline: R² 0", "does not beat the baseline")]
    [InlineData("rare.csv --target age --metric roc-auc", "Use one of r2, mae, rmse")]
    [InlineData("case.csv --target churn --model tree", "'No' and 'no' differ only in case", "'Yes' and 'yes'")]
    [InlineData("count.csv --target sold --model tree", "--task regression")]
    [InlineData("count.csv --target sold --model boosting --set EarlyStopping=true", "' has one training row")]
    [InlineData("inf.csv --target y --model boosting", "100 iterations")]
    [InlineData("rare.csv --target age --model boosting --set LearningRate=3 --set EarlyStopping=true", "has diverged")]
    [InlineData("rare.csv --target age --model boosting --set LearningRate=3 --set MaxIter=7", "has diverged", "7 iterations\n")]
    [InlineData("hindi.csv --target team --text text", "set Analyzer=char")]
    [InlineData("hindi.csv --target team --text text --set Analyzer=char --set NgramRange=1,3", "accuracy 1 on")]
    [InlineData("shops256.csv --target y --model boosting", "R² 0.9")]
    public async Task Fit_SaysWhatTheUserMustKnow(string command, params string[] words)
    {
        var run = await RunAsync(["fit", Table(command.Split(' ')[0]), .. command.Split(' ')[1..]]);

        Assert.All(words, word => Assert.Contains(word, run.Output + run.Error));
    }

    [LongTheory]
    [InlineData("iris", "target", "logistic")]
    [InlineData("breast_cancer", "target", "logistic --scale")]
    [InlineData("diabetes", "target", "ridge")]
    [InlineData("penguins", "species", "boosting")]
    public async Task Fit_SoundTable_HasNoWarning(string table, string target, string model) =>
        Assert.Equal("", Warnings(await FitAsync(LearningCluster.File($"{table}.csv"), $"--target {target} --model {model}")));

    [LongTheory]
    [InlineData("account", "regression: the values of 'account' are quantities; for codes or classes, use --task classification")]
    [InlineData("account --task classification", "classification: the values of 'account' are classes; for a quantity, use --task")]
    [InlineData("account --model ridge --task classification", "are quantities; for codes or classes, use another --model")]
    [InlineData("city --model tree", "classification: the values of 'city' are classes", "'Oslo' and 'Oslo.' differ only in")]
    [InlineData("one --task regression", "the same value in every row")]
    [InlineData("word --model tree", "the same value in every row")]
    [InlineData("none", "No row has a value in column 'none'")]
    [InlineData("name", "100 different values in 100 rows")]
    [InlineData("id --task classification", "100 different values in 100 rows", "--task regression")]
    public async Task Fit_NamesItsTask_OrRefusesATargetThatTeachesNothing(string target, params string[] words)
    {
        var rows = Enumerable.Range(0, 100)
            .Select(i => $"{i},n{i},{4000 + (100 * (i % 25))},7,w,,{(i == 9 ? "Oslo." : i % 2 == 0 ? "Oslo" : "Bern")}");

        var run = await RunAsync(["fit", Write(rows.Prepend("id,name,account,one,word,none,city")), "--target", .. target.Split(' ')]);

        Assert.All(words, word => Assert.Contains(word, run.Error));
    }

    [LongFact]
    public async Task Accent_ComposedInTwoWays_IsOneCategoryAndClass()
    {
        var rows = Enumerable.Range(0, 40).Select(i => i % 2 == 0 ? "Bern,tea" : i % 8 == 1 ? "Malmo\u0308,cafe\u0301" : "Malmö,café");

        var fitted = await FitAsync(Write(rows.Prepend("city,drink")), "--target drink --model tree --publish accents");

        Assert.Equal(["city=Bern", "city=Malmö"], fitted.GetProperty("features").EnumerateArray().Select(name => name.GetString()));
        Assert.Equal((2, "classification"), (fitted.GetProperty("classes").GetArrayLength(), fitted.GetProperty("task").GetString()));
        var predicted = await RunAsync("predict", "accents", "city=Malmo\u0308");
        Assert.Equal(("café", ""), (predicted.Output.Trim(), predicted.Error));
    }

    [LongFact]
    public async Task RowNumber_IsReportedInTraining_AndOtherNumbersInPredictions()
    {
        var fitted = await FitAsync(Table("id.csv"), "--target y --model logistic --publish ids");

        Assert.Contains("Column 'id' has a different integer in every row", Warnings(fitted));
        Assert.Contains("200 of 200 rows, column 'id' has a value far", Warnings(await PredictAsync("ids", Table("id_new.csv"))));
        Assert.Contains("'id' has a value far outside", (await RunAsync("predict", "ids", "id=100001", "x=0")).Error);
        Assert.Equal("", (await RunAsync("predict", "ids", "id=700", "x=0")).Error);
    }

    [LongFact]
    public async Task Fit_RepeatedIdsAndPostalCodes_AreNamed_UnlessTheyAreCategories()
    {
        var rows = Enumerable.Range(0, 300).Select(i => $"{i % 70},{10_000 + i % 31},{i % 41},{i % 43},{i % 3},{i * i % 17}.5");
        var file = Write(rows.Prepend("customer_id,PostalCode,zip,paid,type_id,y"));

        var fitted = await FitAsync(file, "--target y --model boosting --set MaxIter=1 --category zip");

        var named = Warnings(fitted).Split('\n').Where(line => line.Contains("IDs or codes")).Select(line => line.Split('\'')[1]);
        Assert.Equal(["customer_id", "PostalCode"], named);
    }

    // A third of the shops have 8 rows, and the others 12.
    [LongTheory]
    [InlineData(30, false, true)]
    [InlineData(300, false, true)]
    [InlineData(300, true, false)]
    public async Task Boosting_CategoriesThatNoSplitCanUse_AreReported(int shops, bool stopsEarly, bool warns)
    {
        var rows = Enumerable.Range(0, shops).SelectMany(shop => Enumerable.Repeat($"s{shop},{shop % 7}.5", shop % 3 == 0 ? 8 : 12));
        var boosting = new HistGradientBoostingRegressor { MaxIter = 1, EarlyStopping = stopsEarly };

        var model = await FitAsync(new Pipeline(boosting), await ReadAsync(Write(rows.Prepend("shop,y"))));

        var rare = model.Report.Warnings.Where(warning => warning.Contains("too rare")).Select(warning => warning.Split(',')[0]);
        Assert.Equal(warns ? ["In 25% of the rows"] : [], rare);
    }

    [LongTheory]
    [InlineData("y", "refund", "status", "days")]
    [InlineData("price", "tax")]
    public async Task Fit_ColumnsThatGiveTheTargetAway_AreNamed(string target, params string[] leaks)
    {
        var random = new Random(1);
        var rows = Enumerable.Range(0, 3000).Select(i => (IsLost: i < 200, Price: random.Next(500), Some: random.Next(9))).Select(row =>
            $"{(row.IsLost ? $"yes,{row.Some},closed,{20 + row.Some}" : $"no,,open,{row.Some}")},"
            + $"{row.Price},{row.Price * 0.19},t{row.Some}");

        var fitted = await FitAsync(Write(rows.Prepend("y,refund,status,days,price,tax,town")), $"--target {target} --model tree");

        var named = Warnings(fitted).Split('\n').Where(line => line.Contains("gives the target away")).Select(line => line.Split('\'')[1]);
        Assert.Equal(leaks.Order(), named.Order());
    }

    [LongTheory]
    [InlineData("logistic --set SimpleImputer.Strategy=median")]
    [InlineData("boosting")]
    public async Task EmptyCell_ThatTrainingDidNotHave_IsPredictedWithAWarning(string model)
    {
        await FitAsync(Table("rare.csv"), $"--target churn --publish gaps --model {model}");

        Assert.Contains("In 1 of 2 rows, column 'monthly' has no value", Warnings(await PredictAsync("gaps", Table("gap.csv"))));
        Assert.Contains("nor has any other", Assert.Single((await Client.Models.PredictAsync("gaps", new { }, Token)).Warnings));
    }

    [LongestFact]
    public async Task UnseenCategory_IsReportedByLists_Jobs_AndTheTestScore()
    {
        var (train, test) = (Write("town,y", "a,no", "b,yes"), Write("town,y", "a,no", "c,yes"));
        var pipeline = new Pipeline(new OneHotEncoder { IgnoreUnknown = true }, new LogisticRegression());
        var model = await FitAsync(pipeline, await ReadAsync(train));
        await Client.Models.PublishAsync("towns", model, Token);
        var (warnings, items) = (new List<string>(), Client.Data.ReadCsv<Visit>(test));
        model.Warning += (_, warning) => warnings.Add(warning);

        await model.PredictAsync(await ReadAsync(test), Token);
        await model.PredictProbabilitiesAsync(await ReadAsync(test), Token);
        warnings.Add((await RunAsync("fit", train, "--target", "y", "--test", test)).Error);
        foreach (var made in new[] { items.Predict("towns"), items.Distinct().Predict("towns") })
            warnings.AddRange((await made.Select(one => one.Label).WriteJsonAsync(Path.Combine(Folder, "out.json"), Token)).Warnings);

        Assert.Equal(5, warnings.Count(warning => warning.Contains("'c'")));
    }

    [LongFact]
    public async Task KMeans_CentersFarFromZero_PrintDifferently()
    {
        var run = await RunAsync("kmeans", Table("offset.csv"), "--clusters", "3");

        var centers = run.Output.Trim().Split('\n')[^1].Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..];
        Assert.Equal(3, centers.Distinct().Count());
    }

    public sealed record Visit(string Town);
}
