using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class HoldoutTests(SharedLearningCluster shared) : PitfallTest(shared)
{
    // Each customer has a target of its own, and a fingerprint by which a tree can remember it.
    [LongTheory]
    [InlineData(300)]
    [InlineData(1200)]
    public async Task SplitByGroup_RemovesWhatOnlyMemoryScores(int customers)
    {
        var targets = new Random(1).GetItems([0, 1], customers);
        var rows = Enumerable.Range(0, 5 * customers).Select(i => i % customers).Select(i => $"c{i},{i},{targets[i]}");
        var file = Write(rows.Prepend("c,x,y"));

        var mixed = await FitAsync(file, "--target y --model tree --drop c");
        var apart = await FitAsync(file, "--target y --model tree --split-by-group C --folds 2");

        Assert.InRange(mixed.GetProperty("score").GetDouble(), 0.98, 1);
        Assert.InRange(apart.GetProperty("score").GetDouble(), 0.3, 0.7);
        Assert.InRange(apart.GetProperty("ranking")[0].GetProperty("score").GetDouble(), 0.3, 0.7);
        Assert.Equal(5 * customers / 4, apart.GetProperty("testRows").GetInt32());
    }

    [LongFact]
    public async Task SplitByTime_HoldsOutWholeLatestDays_AndRefitUsesAllRows()
    {
        var file = Write(Enumerable.Range(0, 100).Select(i => $"2025-01-{20 - i % 10},{20 - i % 10}.5").Prepend("day,y"));

        var fitted = await FitAsync(file, "--target y --model tree --split-by-time day --refit --publish days");

        Assert.Equal((100, 30), (fitted.GetProperty("trainRows").GetInt32(), fitted.GetProperty("testRows").GetInt32()));
        Assert.Equal(2, fitted.GetProperty("meanAbsoluteError").GetDouble());
        Assert.Equal(20.5, (await Client.Models.PredictAsync("days", new { day = "2025-01-20" }, Token)).Number);
    }

    [LongTheory]
    [InlineData("--split-by-time town", "neither dates nor numbers")]
    [InlineData("--split-by-time same", "too few different values")]
    [InlineData("--split-by-group same", "too few different values")]
    [InlineData("--split-by-group gap", "no value in line 3")]
    [InlineData("--split-by-group town --stratify", "cannot be combined")]
    public async Task Split_ThatCannotWork_SaysWhy(string options, string words)
    {
        var file = Write("town,same,gap,y", "a,1,1,0", "b,1,,1", "c,1,3,0", "d,1,4,1");

        Assert.Contains(words, (await RunAsync(["fit", file, "--target", "y", .. options.Split(' ')])).Error);
    }

    [LongFact]
    public async Task Score_OnTheSourceOfAVersion_WarnsForThatVersionOnly()
    {
        var file = Write(Enumerable.Range(0, 40).Select(i => $"{i}.5,{i}.5").Prepend("x,y"));
        await FitAsync(file, "--target y --model ridge --publish seen");
        await FitAsync(Write("x,y", "1.5,1.5", "2.5,2.5"), $"--target y --model ridge --test {file} --publish seen");

        Assert.Contains("Version 1: The training used the same source", (await RunAsync("score", "seen", file)).Error);
    }

    [LongFact]
    public async Task Versions_RecordTheirOrigin_WarnOfChanges_AndAreComparedOnNewRows()
    {
        var rows = Write("tickets,monthly,age,churn", "1,20.5,30,no", "4,80,41,yes", "2,50,50,", "0,30,60,no");
        var first = await FitAsync(Table("rare.csv"), $"--target churn --model logistic --publish blind --test {rows}");
        var same = await FitAsync(Table("rare.csv"), "--target churn --model tree --publish blind");
        var other = await FitAsync(Table("count.csv"), "--target sold --model ridge --publish blind --test-size 0");

        var scores = await Client.Models.ScoreAsync("blind", await ReadAsync(rows), Token);
        var (text, json) = (await RunAsync("score", "blind", rows), await RunAsync("score", "blind", rows, "--json"));

        Assert.DoesNotContain("changed", Warnings(same));
        Assert.Contains("from 'churn' to 'sold'", Warnings(other));
        Assert.Contains("added a, b; removed tickets, monthly, age", Warnings(other));
        var origin = scores[2].Version.Origin!;
        Assert.Equal(("churn", Table("rare.csv"), 1000), (origin.Target, origin.Source, (int)origin.Rows!));
        Assert.Equal(first.GetProperty("logLoss").GetDouble(), origin.Scores["log-loss"]);
        Assert.Equal(origin.Scores, scores[2].Score!.ToMetrics());
        Assert.Contains("Version 3: The model needs a column 'a'", text.Error);
        Assert.Equal(3, json.Document.GetProperty("versions")[1].GetProperty("score").GetProperty("rows").GetInt32());
        await Assert.ThrowsAsync<LearningFailedException>(
            async () => await Client.Models.ScoreAsync("blind", await ReadAsync(Table("id.csv")), Token));
    }
}
