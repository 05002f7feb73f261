using Cluster;
using Cluster.Data;
using static Checks;

/// <summary>What 0.2.0 stored: views, models, and streams that run with the assembly in the folder <c>jobs</c>.</summary>
internal static class Release2
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 5, 12, 0, 0, TimeSpan.Zero);

    public static async Task CheckAsync(ClusterClient cluster)
    {
        var csv = Path.GetFullPath("shapes.csv");
        await ViewAsync(cluster, "totals", "Cork 10 2, Graz 3 1");
        await cluster.Streams.Get("totals").PushAsync([new Sale("Graz", 4m, Noon)]);
        await ViewAsync(cluster, "totals", "Cork 10 2, Graz 7 2");
        await ViewAsync(cluster, "seconds", "Cork 3 2, Graz 4 1");

        Expect("register", new Total("Oslo", 1.25m, 2), (await cluster.Registers.Get<Total>("released/total").ReadAsync()).Value);
        Expect("int", 100, (await cluster.Registers.Get<int>("released/int").ReadAsync()).Value);
        var answer = await cluster.Models.PredictAsync("shapes", new { colour = "red", size = 180 });
        Expect("model", "large 2", $"{answer.Label} {answer.Version}");
        await cluster.Models.UseVersionAsync("shapes", 1);
        Expect("first version", "small", (await cluster.Models.PredictAsync("shapes", new { colour = "blue", size = 3 })).Label);
        await cluster.Models.UseVersionAsync("shapes", 2);
        var loaded = await cluster.Learning.LoadOnnxAsync(Path.GetFullPath("shapes.onnx"));
        Expect("file", 1.0, (await loaded.ScoreAsync(await cluster.Learning.ReadAsync(csv))).Score);
        var least = 150;
        var kinds = await cluster.Sql.QueryAsync<(string, long)>(
            $"SELECT kind, count(*) FROM read_csv({csv}) WHERE size >= {least} GROUP BY kind");
        Expect("sql", ("large", 50L), kinds.Single());
        Expect("pipeline", 201L, await cluster.Data.ReadText(csv).SelectMany(line => line.Words()).CountByKey().CountAsync());
    }

    /// <summary>The stream has open windows and sessions, and groups of groups in which 0.2.0 counted each update.</summary>
    public static async Task CheckOpenWindowsAsync(ClusterClient cluster)
    {
        await ViewAsync(cluster, "regrouped", "all 3 3");
        await cluster.Streams.Get("open").PushAsync(
            [new Sale("Cork", 1m, Noon.AddMinutes(3)), new Sale("Cork", -2m, Noon.AddMinutes(4)), new Sale("Graz", 1m, Noon.AddDays(3))]);
        await ViewAsync(cluster, "regrouped", "all 2 6");
        await ViewAsync(cluster, "sessions", "Cork 2 5");
        await ViewAsync(cluster, "distinct", "Cork 1 4");
        await ViewAsync(cluster, "hours", "Cork 2 5");
    }

    private static Task ViewAsync(ClusterClient cluster, string name, string right) => EventuallyAsync($"view {name}", right, async () =>
    {
        var totals = await cluster.Streams.ReadViewAsync<Total>(name);
        return string.Join(", ", totals.OrderBy(t => t.City, StringComparer.Ordinal).Select(t => $"{t.City} {t.Sum:0.##} {t.Count}"));
    });
}

public record Sale(string City, decimal Price, DateTimeOffset Time);

[GenerateSerializer]
public record Total(string City, decimal Sum, long Count);
