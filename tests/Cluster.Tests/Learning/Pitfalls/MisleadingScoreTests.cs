using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class MisleadingScoreTests(SharedLearningCluster shared) : PitfallTest(shared)
{
    [LongTheory]
    [InlineData("Yes", "No", "In 120 of 120 rows", "has 'No', 'Yes'", 0)]
    [InlineData("Yes", "no", " of 120 rows", "has 'Yes',", 0.5)]
    [InlineData("1", "0", "In 120 of 120 rows", "has other numbers", 0)]
    public async Task Classes_SpelledOtherwise_AreNamed(string yes, string no, string count, string spelled, double baseline)
    {
        var other = Write(File.ReadLines(Table("answers.csv")).Select(line => line.Replace("yes", yes).Replace("no", no)));

        var fitted = await FitAsync(Table("answers.csv"), $"--target y --model logistic --publish answers --test {other}");
        var scored = await RunAsync("score", "answers", other);

        Assert.All([Warnings(fitted), scored.Error], text =>
        {
            Assert.Contains($"{count}, the target is a class that did not occur in training", text);
            Assert.Contains(spelled, text);
            Assert.Contains("the model knows 'no', 'yes'", text);
            Assert.DoesNotContain("(not seen in training)", text);
        });
        Assert.Equal(baseline, fitted.GetProperty("baselineScore").GetDouble(), 0.1);
    }

    [LongFact]
    public async Task TestFile_ThatIsAmongTheTrainingFiles_IsReported()
    {
        var (one, copy) = (Write(File.ReadLines(Table("answers.csv"))), Write(File.ReadLines(Table("answers.csv"))));

        foreach (var train in new[] { one, Path.Combine(Folder, "*.csv") })
            Assert.Contains($"The training has read {one} too", Warnings(await FitAsync(train, $"--target y --model svc --test {one}")));
        Assert.Contains("The score is perfect", Warnings(await FitAsync(one, $"--target y --test {copy}")));
    }

    [LongTheory]
    [InlineData("", true)]
    [InlineData(" --refit", true)]
    [InlineData(" --split-by-group u", false)]
    public async Task RepeatedRows_AreReported_IfTheSplitSeparatesThem(string options, bool warns) => Assert.Equal(
        warns, Warnings(await FitAsync(Table("repeated.csv"), $"--target y --model tree{options}")).Contains("occur several times"));

    [LongFact]
    public async Task RowsThatAreEqualByChance_AreNotReported()
    {
        var random = new Random(1);
        var rows = Enumerable.Range(0, 2000).Select(_ => $"{random.Next(18, 90)},t{random.Next(4)},{random.Next(2)}");

        Assert.DoesNotContain("several times", Warnings(await FitAsync(Write(rows.Prepend("age,town,y")), "--target y --model logistic")));
    }

    [LongTheory]
    [InlineData(1, "--dates", true)]
    [InlineData(1, "--dates --split-by-time day", false)]
    [InlineData(0, "--dates", false)]
    public async Task RandomWalk_SplitAtRandom_SuggestsASplitByTime(int memory, string options, bool warns)
    {
        var (random, level) = (new Random(1), 0);
        var rows = Enumerable.Range(0, 400).Select(day => $"{new DateOnly(2024, 1, 1).AddDays(day):O},{level = Next(level)}.5");

        var fitted = await FitAsync(Write(rows.Prepend("day,y")), $"--target y --model tree {options}");

        Assert.Equal(warns, Warnings(fitted).Contains("--split-by-time day"));

        int Next(int last) => memory * last + random.Next(-9, 10);
    }

    [LongFact]
    public async Task Target_ThatIsTheSumOfTwoColumns_IsReported()
    {
        var rows = Enumerable.Range(0, 200).Select(i => (A: i * i % 37, B: i * 7 % 41)).Select(row => $"{row.A},{row.B},{row.A + row.B}");

        Assert.Contains("The score is perfect", Warnings(await FitAsync(Write(rows.Prepend("a,b,y")), "--target y --model ridge")));
    }

    [LongTheory]
    [InlineData("year", "")]
    [InlineData("year", " --refit")]
    [InlineData("t", "")]
    public async Task TimeOfASplit_IsNoRowNumber_AndCanBeDropped(string time, string refit)
    {
        var file = Write(File.ReadLines(Table("years.csv")).Select(line => line.Replace("year", time)));
        var options = $"--target yield --model ridge --split-by-time {time} --folds 2{refit}";

        var (kept, dropped) = (await FitAsync(file, options), await FitAsync(file, $"{options} --drop {time}"));

        Assert.Equal("", Warnings(kept));
        Assert.Equal(0.36, kept.GetProperty("score").GetDouble(), 0.01);
        Assert.Equal("rain", Assert.Single(dropped.GetProperty("features").EnumerateArray()).GetString());
    }

    [LongFact]
    public async Task Counts_AreNoCodes()
    {
        var rows = Enumerable.Range(0, 300).Select(i => $"{i % 70},{i % 31},{i % 41},{i % 43},{i * i % 17}.5");

        var fitted = await FitAsync(Write(rows.Prepend("lines_of_code,LinesOfCode,num_sku,paper_id,y")), "--target y --model ridge");

        Assert.Equal(["paper_id"], Warnings(fitted).Split('\n').Where(line => line.Contains("or codes")).Select(one => one.Split('\'')[1]));
    }

    [LongTheory]
    [InlineData("2024-01 2024-02 2024-10 2025-01")]
    [InlineData("2024-Q1 2024-Q2 2024-Q4 2025-Q1")]
    public async Task SplitByTime_TakesMonthsAndQuarters(string periods)
    {
        var file = Write(Enumerable.Range(0, 40).Select(i => $"{periods.Split(' ')[3 - i % 4]},1,{(i % 4 == 0 ? 9 : 1)}").Prepend("m,x,y"));

        var fitted = await FitAsync(file, "--target y --model ridge --split-by-time m --drop m");

        Assert.Equal((10, 8.0), (fitted.GetProperty("testRows").GetInt32(), fitted.GetProperty("meanAbsoluteError").GetDouble()));
    }

    [LongTheory]
    [InlineData("e-6", 1e-7, true)]
    [InlineData("e-6", 0, false)]
    [InlineData("", 1e-7, false)]
    public async Task Boosting_ThatStopsWhileItsLossFalls_SaysSo(string scale, double tolerance, bool warns)
    {
        var table = await ReadAsync(Write(Enumerable.Range(0, 400).Select(i => $"{i % 40},{i % 40}.5{scale}").Prepend("x,y")));

        var model = await FitAsync(new HistGradientBoostingRegressor { EarlyStopping = true, Tol = tolerance, RandomState = 1 }, table);

        Assert.Equal(warns, model.Report.Warnings.Any(warning => warning.Contains("Set Tol to 0")));
    }

    [LongFact]
    public async Task Categories_ThatDifferInCase_AreReported()
    {
        var fitted = await FitAsync(Write("city,y", "Berlin,1.5", "berlin,2.5", "Rome,3.5", "Rome,4.5"), "--target y --model ridge");

        Assert.Contains("In column 'city', the categories 'Berlin' and 'berlin' differ only in case", Warnings(fitted));
    }

    [LongFact]
    public async Task SupportVectors_HaveARocAuc_InTheReportAndTheRanking()
    {
        var run = await RunAsync("fit", Table("answers.csv"), "--target", "y", "--model", "svc", "--folds", "2");

        Assert.Matches(@"svc +0\.9\d+ +0\.\d+ +0\.\d+", run.Output);
        Assert.Matches("ROC AUC [01].*; no probabilities", run.Output);
    }
}
