using Cluster.Data;
using Cluster.Streams;

namespace Cluster.Tests.Migrations;

/// <summary>
/// The program whose streams and jobs release 0.5.0 stored in <c>tests/data/migrations/work-0.5.0.tar.gz</c>. The streams' hashes depend on
/// the code of these functions, so it must not change.
/// </summary>
internal static class StoredWork
{
    public const string Recent = """
        CREATE STREAM recent AS SELECT shop, count(*) AS n FROM follow_pushed(columns = {shop: 'VARCHAR', "at": 'TIMESTAMP'})
        WHERE "at" + INTERVAL 500 YEAR > now() GROUP BY shop
        """;

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    public enum Size
    {
        Small,
        Large,
    }

    /// <summary>The release upgraded both streams from <see cref="Size"/> to this, so their states have the earlier layout.</summary>
    public enum Renumbered
    {
        Tiny,
        Large,
        Small,
    }

    public static Sale<Size>[] Before =>
        [new(1, "a", Size.Small, 2, At(1)), new(2, "a", Size.Large, null, At(2)), new(3, "b", Size.Small, 5, At(3))];

    public static Sale<Renumbered>[] After =>
    [
        new(3, "b", Renumbered.Small, 7, At(4)), new(4, "a", Renumbered.Tiny, 1, At(5)), new(5, "z", Renumbered.Large, 9, At(900)),
    ];

    /// <summary>Has each kind of operator that keeps a state. Its root was named <c>outputs of version 0.4</c>.</summary>
    public static StreamOutputs Sales<T>(ClusterStreams streams, string name)
    {
        var sales = streams.From(new PushedEvents<Sale<T>>());
        var timed = sales.WithTime(sale => sale.At, Hour, Idleness.Never);
        var hours = timed.TumblingWindow(Hour);
        return sales.GroupBy(sale => sale.Size).Select(g => $"{g.Key} {g.Sum(sale => sale.Items)}").ToView($"{name}_sums")
            .And(sales.Select(sale => sale.Shop).CountByKey().Top(1, count => count.Value).Select(top => $"{top}").ToView($"{name}_top"))
            .And(sales.DistinctBy(sale => sale.Id, Hour * 800_000).Select(sale => $"{sale.Id} {sale.Items}").ToView($"{name}_first"))
            .And(hours.GroupBy(sale => sale.Size).Select(g => $"{g.Key} {g.Sum(sale => sale.Items)}").ToView($"{name}_hours"))
            .And(hours.Join(hours, one => one.Id, other => other.Items ?? 0, (one, other) => $"{one.Id} {other.Id}")
                .ToView($"{name}_pairs"))
            .And(timed.SessionWindow(Hour).GroupBy(sale => sale.Shop).Select(g => $"{g.Key} {g.Count()}").ToView($"{name}_sessions"))
            .And(timed.KeyBy(sale => sale.Shop).Process<int, string>((sale, key) => key.Emit($"{sale.Size} {++key.State}"))
                .ToView($"{name}_numbered"));
    }

    /// <summary>Its root was named <c>outputs of version 0.5</c>.</summary>
    public static StreamOutputs Shops<T>(ClusterStreams streams, string name) => streams.From(new PushedEvents<Sale<T>>())
        .GroupBy(sale => sale.Size).Select(g => $"{g.Key} {g.CountDistinct(sale => sale.Shop)}").ToView($"{name}_shops");

    public static Task<JobResult> SortAsync(ClusterData data, string output) => data.ReadText("store://main/in.txt")
        .Select(line => Held(line)).OrderBy(line => line.Length).ThenByDescending(line => line).WriteCsvAsync(output, escapeFormulas: true);

    public static Task<JobResult> CountAsync(ClusterData data, string output) => data.ReadText("store://main/in.txt")
        .SelectMany(line => line.Words()).CountByKey().Select(count => Held($"{count}")).WriteJsonAsync(output);

    private static DateTime At(int minutes) => new DateTime(2024, 3, 1, 0, 0, 0, DateTimeKind.Utc).AddMinutes(minutes);

    /// <summary>The release's silo was killed while this function blocked its jobs.</summary>
    private static string Held(string text)
    {
        while (Environment.GetEnvironmentVariable("STORED_WORK_HOLD") is { } file && File.Exists(file))
            Thread.Yield();

        return text;
    }

    public sealed record Sale<T>(int Id, string Shop, T Size, int? Items, DateTime At);
}
