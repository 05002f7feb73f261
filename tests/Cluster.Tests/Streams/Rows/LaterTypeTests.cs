using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Rows;

/// <summary>
/// Streams that were planned while a column was plain text, as before a migration or under 0.5.0. They stop if they treat it as text.
/// </summary>
[Collection(nameof(StreamSilos))]
public sealed class LaterTypeTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    private string Table => $"t{Name}";

    [LongFact]
    public async Task Column_ThatBecomesAnEnum_StopsTheQueryThatSortsIt()
    {
        await ExecuteAsync($"CREATE TYPE {Table}_level AS ENUM ('low', 'high'); CREATE TABLE {Table} (id int PRIMARY KEY, level text)");
        await ExecuteAsync($"INSERT INTO {Table} VALUES (1, 'low'), (2, 'high')");
        var from = $"FROM follow_postgres('shop', '{Table}')";
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT level, count(*) AS n {from} GROUP BY level");
        await Sql.RunAsync($"CREATE STREAM {Table}_top AS SELECT max(level) AS top {from}");
        await Sql.BecomesAsync($"FROM {Table}_top", "low");

        await ExecuteAsync($"ALTER TABLE {Table} ALTER level TYPE {Table}_level USING level::{Table}_level");
        await ExecuteAsync($"INSERT INTO {Table} VALUES (3, 'high')");

        await Sql.ReportsAsync($"The stream was planned with other types. The column level has the type {Table}_level");
        await Sql.RunAsync($"DROP STREAM {Table}_top");
        await SkipAsync("the columns that the stream reads have changed");
        await Sql.BecomesAsync($"FROM stale.{Name}", "high,2; low,1");
    }

    [LongFact]
    public async Task Key_OfATypeOfPostgres_IsReplaced_InACopyAndInASink()
    {
        await ExecuteAsync($"CREATE TABLE {Table} (price money PRIMARY KEY, n int); INSERT INTO {Table} VALUES (9, 1), (10, 1)");
        var from = $"FROM follow_postgres('shop', '{Table}')";
        await Sql.RunAsync($"CREATE STREAM {Name} INTO TABLE {Table}_out KEY (price) AS SELECT price, sum(n) AS n {from} GROUP BY price");
        await Sql.RunAsync($"CREATE STREAM {Table}_all INTO TABLE {Table}_copy KEY (price) AS {from}");
        await Sql.BecomesAsync($"SELECT a.n, b.n FROM {Table}_out a JOIN {Table}_copy b USING (price)", "1,1; 1,1");

        await ExecuteAsync($"UPDATE {Table} SET n = 2 WHERE price = 9::money");

        await Sql.BecomesAsync($"SELECT a.n, b.n FROM {Table}_out a JOIN {Table}_copy b USING (price)", "1,1; 2,2");
        await Sql.RunAsync($"DROP STREAM {Table}_all");
    }

    [LongestTheory]
    [InlineData("follow_table('#')", "KEY (price)")]
    [InlineData("follow('LOG') JOIN # ON id = line::INT", "CHANGES AS change")]
    [InlineData("follow('LOG') a JOIN follow('LOG') b USING (line) JOIN # ON id = line::INT", "KEY (price)")]
    public async Task Table_ThatGetsItsTypes_StopsTheQueryThatSortsThem_AndFailsItsReaders(string source, string sink)
    {
        using var folder = new TemporaryFolder();
        var log = folder.Write("ids.log", "1\n2\n");
        var from = $"FROM {source.Replace("#", Table, StringComparison.Ordinal).Replace("LOG", log, StringComparison.Ordinal)}";
        await Sql.RunAsync($"CREATE TABLE {Table} AS FROM (VALUES (1, '$9.00'), (2, '$10.00')) t(id, price)");
        await Sql.RunAsync($"CREATE STREAM {Name} INTO TABLE {Table}_out {sink} AS SELECT price, count(*) AS n {from} GROUP BY price");
        await Sql.RunAsync($"CREATE STREAM {Table}_top AS SELECT max(price) AS top {from}");
        await Sql.RunAsync($"CREATE STREAM {Table}_next AS SELECT max(price) AS top FROM follow_view('{Name}')");
        await Sql.BecomesAsync($"FROM {Table}_top", "$9.00");
        await Sql.BecomesAsync($"FROM {Table}_next", "$9.00");

        await Silos.Silos[0].Services.GetRequiredService<KeyedTables>().PublishAsync(Table, new("earlier", 1), AddTypesAsync, Token);

        foreach (var stream in (string[])[$"{Table}_top", $"{Table}_next"])
        {
            await Sql.FailsSoonAsync($"FROM {stream}", "The stream was planned with other types. The column price has the type money");
            await Sql.RunAsync($"DROP STREAM {stream}");
        }

        await Sql.RunAsync($"INSERT INTO {Table} VALUES (3, '$10.00')");
        await File.AppendAllTextAsync(log, "3\n", Token);
        await Sql.BecomesAsync($"FROM {Name}", "$10.00,2; $9.00,1");
        await Sql.FailsSoonAsync($"SELECT max(price) FROM {Name}", "The column price has the type money");
        await Sql.FailsSoonAsync($"SELECT max(price) FROM {Table}_out", "The column price has the type money");
        await Sql.BecomesAsync($"SELECT max(n) FROM {Table}_out", "2");

        static Task AddTypesAsync(Silo.Sql.Statements.ChangeRun run)
        {
            DatabaseColumn price = new("price", "VARCHAR", 2) { SourceType = "money" };
            run.Edit.Redefine(CopyHeading.WithTypes(run.Target.Table.Schema, [price]));
            return Task.CompletedTask;
        }
    }
}
