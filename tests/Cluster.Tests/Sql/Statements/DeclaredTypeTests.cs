using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class WholeDeclaredTypeTests(SqlCluster cluster) : DeclaredTypeTests(cluster);

[Collection(nameof(SplittingCluster))]
public sealed class SplitDeclaredTypeTests(SplittingCluster cluster) : DeclaredTypeTests(cluster);

/// <summary>A table's column keeps its type in every statement. In a statement, # is the table and @ is the file's path.</summary>
public abstract class DeclaredTypeTests(SqlCluster cluster)
{
    private const string Versions =
        "FROM (VALUES ('1.1', 1, 'a'), ('1.10', 1, 'b'), ('1.100', 1, 'c'), ('A-1', 1, 'd')) v(version, n, note)";
    private const string Fix = "version,n,note\n1.10,1,fixed\n";
    private const string Badge = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";

    private readonly string _name = $"t{Guid.NewGuid():N}";
    private string _file = "";

    [LongestTheory]
    [InlineData("DELETE FROM # USING '@' s WHERE #.version = s.version", "a; c; d")]
    [InlineData("DELETE FROM # WHERE version NOT IN (SELECT version FROM read_csv('@', delim = ','))", "b")]
    [InlineData("DELETE FROM # WHERE (version, n) IN (SELECT version, n FROM '@')", "a; c; d")]
    [InlineData("DELETE FROM # t WHERE EXISTS (FROM '@' s WHERE (s.version, s.n) = (trim(t.version), t.n))", "a; c; d")]
    [InlineData("DELETE FROM # t USING '@' s WHERE coalesce(t.version, '') = s.version AND s.version < 2", "a; c; d")]
    [InlineData("DELETE FROM # t USING '@' s WHERE t.version COLLATE NOCASE = s.version", "a; c; d")]
    [InlineData("DELETE FROM # t USING '@' s WHERE (('[\"' || t.version || '\"]')->>0) = s.version", "a; c; d")]
    [InlineData("UPDATE # t SET note = s.note FROM '@' s WHERE t.version = s.version", "a; c; d; fixed")]
    [InlineData("UPDATE # t SET note = s.note, n = round(s.version) FROM '@' s WHERE t.version = s.version", "a; c; d; fixed")]
    [InlineData("MERGE INTO # t USING '@' s ON t.version = s.version WHEN MATCHED THEN UPDATE SET note = s.note", "a; c; d; fixed")]
    [InlineData("MERGE INTO # USING '@' USING (version) WHEN MATCHED THEN DELETE", "a; c; d")]
    [InlineData("MERGE INTO # USING '@' USING (version) WHEN NOT MATCHED BY SOURCE THEN DELETE", "b")]
    public async Task Change_ByATextKeyInAFile_MatchesOneSpelling(string statement, string notes)
    {
        await PrepareAsync(Versions, "fix.csv", Fix);

        await RunAsync(statement);

        Assert.Equal(notes, await RowsAsync("SELECT note FROM # ORDER BY 1"));
    }

    [LongTheory]
    [InlineData("a.csv", "acct\n7\n", "SELECT t.name, c.acct FROM # t JOIN '@' c ON t.acct = c.acct ORDER BY 2", "Bo,7")]
    [InlineData("a.csv", "acct\n7\n", "SELECT name, count(c.acct) FROM '@' c JOIN # USING (acct) GROUP BY 1", "Bo,1")]
    [InlineData("a.csv", "acct\n7\n", "SELECT count(*) FROM '@' WHERE acct = (SELECT min(acct) FROM #)", "0")]
    [InlineData("a.json", """{"c":{"acct":7}}""", "SELECT name FROM # JOIN '@' ON acct = c.acct", "Bo")]
    [InlineData("acct=7/a.csv", "n\n1\n", "SELECT name FROM # JOIN '@' USING (acct)", "Bo")]
    [InlineData("acct=7/a.csv", "n;m\n1,5;5%\n2,5;7%\n", "SELECT DISTINCT name FROM # JOIN '@' USING (acct)", "Bo")]
    [InlineData("acct=7/a.json", """{"n":1}""", "SELECT name FROM # JOIN '@' USING (acct)", "Bo")]
    public async Task Query_ByATextKeyInAFile_MatchesOneSpelling(string file, string text, string query, string rows)
    {
        await PrepareAsync("FROM (VALUES ('007', 'Ada'), ('7', 'Bo'), ('8', 'Cy')) v(acct, name)", file, text);

        Assert.Equal(rows, await RowsAsync(query));
    }

    [LongFact]
    public async Task TextKey_ThatCannotBeReadAsText_IsRefused()
    {
        const string Source = "read_csv('@', types = {n: 'INT'}, ignore_errors = true) s";
        await PrepareAsync(Versions.Replace("A-1", "2", StringComparison.Ordinal), "fix.csv", Fix);

        await cluster.FailsAsync(Expand($"DELETE FROM # t USING {Source} WHERE t.version = s.version"), "compared with a table's text");
        await cluster.FailsAsync(Expand("DELETE FROM # t USING '@' s WHERE t.version = s.version AND nope"), "nope");
        await cluster.FailsAsync(Expand("DELETE FROM # WHERE version = (SELECT max(version) FROM '@')"), "compared with a table's text");
        await cluster.FailsAsync(Expand($"CREATE TABLE v# AS FROM # JOIN {Source} USING (version)"), "compared with a table's text");

        Assert.Equal("VARCHAR", (await RowsAsync("DESCRIBE SELECT s.version FROM # JOIN '@' s USING (version)")).Split(',')[1]);
        Assert.Equal(3, (await RunAsync($"DELETE FROM # t USING {Source} WHERE t.version::DOUBLE = s.version")).Rows);
    }

    [LongFact]
    public async Task TextKey_InAFormThatIsNotFollowed_IsRefused()
    {
        await PrepareAsync("SELECT '2' AS version", "fix.csv", Fix);

        await cluster.FailsAsync(
            Expand("DELETE FROM # t USING (SELECT COLUMNS('vers') FROM '@') s WHERE t.version = s.version"), "compared with a number");
    }

    [LongTheory]
    [InlineData("t.amount <> s.amount THEN UPDATE SET amount = s.amount", "12345678901234.5679")]
    [InlineData("s.amount > t.amount THEN UPDATE SET amount = s.amount", "12345678901234.5679")]
    [InlineData("t.amount BETWEEN s.amount AND s.amount THEN DELETE", "12345678901234.5678")]
    [InlineData("t.amount = s.amount THEN DELETE", "12345678901234.5678")]
    public async Task Merge_OfALongDecimal_ComparesAllDigits(string clause, string amount)
    {
        await PrepareAsync("SELECT 1 AS id, 12345678901234.5678::DECIMAL(20,4) AS amount", "fix.csv", "id,amount\n1,12345678901234.5679\n");

        await RunAsync($"MERGE INTO # t USING '@' s ON t.id = s.id WHEN MATCHED AND {clause}");

        Assert.Equal(amount, await RowsAsync("SELECT amount FROM #"));
    }

    [LongFact]
    public async Task Number_WithMorePlacesThanTheColumn_IsNotRoundedToMatch()
    {
        await PrepareAsync("SELECT 1::DECIMAL(20,2) AS amount, 1::BIGINT AS id", "fix.csv", "amount\n1.004\n");

        Assert.Equal(0, (await RunAsync("DELETE FROM # t USING '@' s WHERE t.amount = s.amount")).Rows);
        Assert.Equal(0, (await RunAsync("DELETE FROM # t USING '@' s WHERE t.id = s.amount")).Rows);
    }

    [LongFact]
    public async Task TimeUuidAndJson_InEveryStatement_KeepTheirTypes()
    {
        await RunAsync("CREATE TABLE # (id INT, starts TIME, badge UUID, doc JSON) PARTITIONED BY (starts)");
        await RunAsync("ALTER TABLE # ADD breaks TIME[]");
        await RunAsync($"INSERT INTO # VALUES (1, '9:00', '{Badge.ToUpperInvariant()}', '[1]', ['9:30'])");
        await RunAsync("INSERT INTO # (id, starts) SELECT * FROM (VALUES (2, '17:00'), (3, '9:00:00'))");

        Assert.Equal("1; 2; 3", await RowsAsync("SELECT id FROM # WHERE starts <= '17:00' ORDER BY 1"));
        Assert.Equal("1", await RowsAsync($"SELECT id FROM # WHERE badge = '{Badge.ToUpperInvariant()}' AND breaks[1] < '10:00'"));
        await cluster.FailsAsync(Expand("INSERT INTO # (badge) VALUES ('not a uuid')"), "Conversion Error");
        await cluster.FailsAsync(Expand("UPDATE # SET doc = '{' || id"), "Malformed JSON");
        Assert.Equal(1, (await RunAsync("DELETE FROM # WHERE starts > '12:00'")).Rows);
        await RunAsync("OPTIMIZE #");
        await RunAsync("UPDATE # SET starts = starts + INTERVAL 1 HOUR, badge = NULL WHERE id = 3");
        await RunAsync("CREATE OR REPLACE TABLE # AS FROM #");

        Assert.Equal(
            Expand("""CREATE TABLE "#" ("id" INTEGER, "starts" TIME, "badge" UUID, "doc" JSON, "breaks" TIME[])"""),
            await RowsAsync("SHOW CREATE TABLE #"));
        var query = SqlQuery.FromText(Expand("SELECT starts, badge, doc FROM # ORDER BY starts"));
        Assert.Equal(
            [("09:00:00", Badge, "[1]"), ("10:00:00", null, null)],
            await cluster.Client.Sql.QueryAsync<(string, string?, string?)>(query, Token));
    }

    [LongFact]
    public async Task Json_ThatWasOnlyInferred_BecomesText()
    {
        await PrepareAsync("FROM '@'", "day.json", """{"id":1,"note":null}""");

        await RunAsync("INSERT INTO # VALUES (2, 'plain')");

        Assert.Equal("plain", await RowsAsync("SELECT max(note) FROM #"));
    }

    [LongFact]
    public async Task Double_ThatRoundsBeyondTheColumn_IsRefused()
    {
        await RunAsync("CREATE TABLE # (n INT)");

        await cluster.FailsAsync(Expand("INSERT INTO # SELECT 2147483647.6::DOUBLE"), "its fraction");
        await cluster.FailsAsync(Expand("INSERT INTO # VALUES (2147483647.6::DOUBLE)"), "its fraction");
    }

    [LongFact]
    public async Task Update_WithAnAggregate_NamesTheRemedy()
    {
        await RunAsync("CREATE TABLE # (id INT)");

        await cluster.FailsAsync(Expand("UPDATE # SET id = max(id)"), "Put it into a subquery");
    }

    [LongFact]
    public async Task View_ThatRelease4Translated_IsReadWithAWarning()
    {
        await RunAsync("CREATE TABLE # AS SELECT 8::BIGINT AS n");
        await RunAsync(
            """CREATE VIEW v# AS SELECT * FROM (SELECT  CAST(sum(_t3_0."n") AS DECIMAL(38,0)) AS c0 FROM "#" AS _t3_0) _q("sum")""");

        var table = await cluster.Client.Sql.QueryAsync(SqlQuery.FromText(Expand("FROM v#")), Token);

        Assert.Equal(8m, table.Rows[0][0]);
        Assert.Contains("Create it again", Assert.Single(table.Warnings), StringComparison.Ordinal);
    }

    private async Task PrepareAsync(string rows, string file, string text)
    {
        _file = Path.Combine(cluster.StoreFolder, _name, file);
        Directory.CreateDirectory(Path.GetDirectoryName(_file)!);
        await File.WriteAllTextAsync(_file, text, Token);
        await RunAsync($"CREATE TABLE # AS {rows}");
    }

    private string Expand(string text) => text.Replace("#", _name, StringComparison.Ordinal).Replace("@", _file, StringComparison.Ordinal);

    private Task<SqlStatementResult> RunAsync(string statement) => cluster.ExecuteAsync(Expand(statement));

    private Task<string> RowsAsync(string query) => cluster.RowsAsync(Expand(query));
}
