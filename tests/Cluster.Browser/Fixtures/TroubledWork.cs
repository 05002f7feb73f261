using System.Net.Http.Json;
using System.Text.Json;
using Npgsql;

namespace Cluster.Browser;

/// <summary>A mirror and a schedule, both named <c>watched</c>, that a test can break.</summary>
internal sealed class TroubledWork(RunningCluster cluster, PostgresServer source) : IAsyncDisposable
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<TroubledWork> StartAsync(RunningCluster cluster)
    {
        var source = await PostgresServer.TryStartAtAsync(null, "127.0.0.1", cluster.SourcePort, "wal_level=logical");
        Assert.SkipWhen(source is null, PostgresServer.WhyNot);
        var work = new TroubledWork(cluster, source);
        await work.InSourceAsync("CREATE TABLE watched_parts (id int PRIMARY KEY)");
        await work.InClusterAsync("CREATE STREAM watched MIRROR follow_postgres('source', 'watched_parts')");
        await SucceedAsync(
            cluster.Http.PutAsJsonAsync("api/schedules/watched", new { cron = "0 0 29 2 *", sql = "DELETE FROM no_parts" }, Cancel));
        await work.CopyIsAsync("Following");
        return work;
    }

    /// <summary>Stops the copy and then its stream, adds 20 MB to PostgreSQL's log, and lets the schedule fail.</summary>
    public async Task BreakAsync()
    {
        await SucceedAsync(cluster.Http.PostAsync("api/schedules/watched/trigger", null, Cancel));
        await InSourceAsync("DROP TABLE watched_parts");
        await CopyIsAsync("Stopped");
        await InClusterAsync("ALTER STREAM watched STOP");
        await InSourceAsync("SELECT pg_logical_emit_message(false, 'filler', repeat('x', 20000000))");
    }

    public async ValueTask DisposeAsync()
    {
        await using (source)
        {
            await SucceedAsync(cluster.Http.DeleteAsync("api/schedules/watched", Cancel));
            await InClusterAsync("DROP STREAM watched");
            await InClusterAsync("DROP TABLE watched_parts");
        }
    }

    private static async Task SucceedAsync(Task<HttpResponseMessage> call)
    {
        using var answer = await call;
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync(Cancel));
    }

    private Task<JsonElement> CopyIsAsync(string state) => Polling.UntilAsync(
        () => cluster.Http.GetFromJsonAsync<JsonElement>("api/streams/watched", Cancel),
        stream => stream.GetProperty("copies").EnumerateArray().Any(copy => copy.GetProperty("state").GetString() == state),
        $"a copy that is {state}");

    private Task InClusterAsync(string query) => SucceedAsync(cluster.Http.PostAsJsonAsync("api/sql", new { query, write = true }, Cancel));

    private async Task InSourceAsync(string sql)
    {
        await using var database = NpgsqlDataSource.Create(cluster.Variables["ConnectionStrings__source"]);
        await using var command = database.CreateCommand(sql);
        await command.ExecuteNonQueryAsync(Cancel);
    }
}
