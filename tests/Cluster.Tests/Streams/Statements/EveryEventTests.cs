using Cluster.Sql;
using static Cluster.Tests.Streams.Statements.StreamSql;

namespace Cluster.Tests.Streams.Statements;

/// <summary>SQL streams count each event once while their files and their joined tables change.</summary>
[Collection(nameof(StreamSilos))]
public sealed class EveryEventTests(StreamSilos cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private ClusterSql Sql => cluster.Client.Sql;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Event_ForARowThatItsTableGainedLater_IsJoined()
    {
        var log = _folder.Write("1.log", "a\n");
        var joined = $"FROM follow('{log}') JOIN places USING (line) GROUP BY 1";
        await Sql.RunAsync("CREATE TABLE places AS SELECT 'a' AS line, 'north' AS region");
        var created = await Sql.ExecuteAsync(SqlQuery.FromText($"CREATE STREAM placed AS SELECT region, count(*) {joined}"), Token);
        await Sql.RunAsync($"CREATE STREAM placed_keyed AS SELECT region, median(length(line))::INT {joined}");
        await Sql.BecomesAsync("FROM placed", "north,1");
        Assert.Empty(created.Warnings);

        await Sql.RunAsync("INSERT INTO places VALUES ('bb', 'south')");
        await File.AppendAllTextAsync(log, "bb\n", Token);
        await Sql.BecomesAsync("FROM placed", "north,1; south,1");
        await Sql.BecomesAsync("FROM placed_keyed", "north,1; south,2");
        await Sql.RunAsync("DROP STREAM placed_keyed");

        await Sql.RunAsync("CREATE OR REPLACE TABLE places AS SELECT 'c' AS line, 7 AS region");
        await File.AppendAllTextAsync(log, "c\n", Token);
        await Sql.ReportsAsync("region of places is now INTEGER, but the stream needs VARCHAR");
        await Sql.RunAsync("CREATE OR REPLACE TABLE places AS SELECT 1 AS added, 'south' AS region, 'c' AS line");
        await Eventually.GivesAsync(() => cluster.Client.Streams.Get("placed").GetStatusAsync(Token), status => status.Problem is null);
        await Sql.BecomesAsync("FROM placed", "north,1; south,2");
        await Sql.RunAsync("DROP STREAM placed");
    }

    [LongFact]
    public async Task File_ThatIsJoinedThroughAView_IsFollowedBeforeAndAfterOtherSteps()
    {
        var (left, right) = (_folder.Write("l.log", "a\n"), _folder.Write("r.log", "a\nb\n"));
        var names = _folder.Write("names.csv", "line,size\na,1\n");
        await Sql.RunAsync($"CREATE VIEW sizes AS FROM read_csv('{names}')");
        await Sql.RunAsync(
            $"CREATE STREAM sized AS FROM (SELECT line, count(*) FROM follow('{right}') GROUP BY 1) JOIN sizes USING (line)");
        await Sql.RunAsync(
            $"CREATE STREAM paired AS SELECT size FROM follow('{left}') l JOIN follow('{right}') r USING (line) JOIN sizes USING (line)");
        await Sql.BecomesAsync("FROM sized, paired", "a,1,1,1");

        File.Move(_folder.Write("next", "line,size\na,1\nb,20\n"), names, overwrite: true);
        Assert.Equal("a,1,1; b,1,20", await Sql.TextAsync("FROM sized"));
        await File.AppendAllTextAsync(left, "b\n", Token);

        await Sql.BecomesAsync("FROM paired", "1; 20");
        await Assert.AllAsync(["STREAM sized", "STREAM paired", "VIEW sizes"], one => Sql.RunAsync($"DROP {one}"));
    }

    [LongFact]
    public async Task Table_JoinedWithRowsThatAreKept_BlocksTheStreamWhileItDiffers()
    {
        var log = _folder.Write("1.log", "a\n");
        await Sql.RunAsync("CREATE TABLE labels AS SELECT 'a' AS line, 'first' AS label");
        var created = await Sql.ExecuteAsync(
            SqlQuery.FromText($"""
                CREATE STREAM labeled AS SELECT label, n
                FROM (SELECT line, median(length(line))::INT * count(*) AS n FROM follow('{log}') GROUP BY 1) JOIN labels USING (line)
                """),
            Token);
        Assert.Contains(created.Warnings, warning => warning.Contains("joined with labels", StringComparison.Ordinal));
        await Sql.BecomesAsync("FROM labeled", "first,1");

        await Sql.RunAsync("INSERT INTO labels VALUES ('b', 'second')");
        await File.AppendAllTextAsync(log, "a\nb\n", Token);
        await Sql.ReportsAsync("The rows of labels have changed");
        await Sql.RunAsync("DELETE FROM labels WHERE line = 'b'");
        await File.AppendAllTextAsync(log, "a\n", Token);

        await Eventually.GivesAsync(() => cluster.Client.Streams.Get("labeled").GetStatusAsync(Token), status => status.Problem is null);
        await Sql.BecomesAsync("FROM labeled", "first,3");
        await Sql.RunAsync("DROP STREAM labeled");
    }

    [LongFact]
    public async Task File_SavedWithAnotherFirstLine_IsReadOnlyAfterASkip()
    {
        var file = _folder.Write("a.csv", "amount\n10\n20\n30\n");
        await Sql.RunAsync($"CREATE STREAM saved AS SELECT sum(amount) FROM follow('{file}')");
        await Sql.BecomesAsync("FROM saved", "60");

        File.Move(_folder.Write("next", "amount\n1\n20\n30\n"), file, overwrite: true);
        await Sql.ReportsAsync("its lines could count twice");
        var stream = cluster.Client.Streams.Get("saved");
        var blockedAt = (await stream.GetStatusAsync(Token)).Epoch;
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.Epoch > blockedAt + 1);
        Assert.Equal(3, (await stream.GetStatusAsync(Token)).Events);

        await Sql.RunAsync("ALTER STREAM saved SKIP");
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.Events == 7);
        await Sql.RunAsync("DROP STREAM saved");
    }

    [LongFact]
    public async Task Rows_OfOneFileWithTheSameKey_LeaveTheLast()
    {
        var file = _folder.Write("a.csv", $"k,n\n{string.Concat(Enumerable.Range(0, 300_000).Select(n => $"{n % 100},{n}\n"))}");

        await Sql.RunAsync($"CREATE STREAM keeping INTO TABLE last_rows KEY (k) KEEP NOTHING AS FROM follow('{file}') WHERE n >= 0");

        await Sql.BecomesAsync("SELECT count(*), min(n) FROM last_rows", "100,299900");
        await Sql.RunAsync("DROP STREAM keeping");
    }
}
