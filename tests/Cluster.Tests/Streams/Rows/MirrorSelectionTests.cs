using Cluster.Cli.Connection;
using Cluster.Tests.Cli;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Rows;

/// <summary>The names of a mirror's copies, and what it leaves out.</summary>
[Collection(nameof(StreamSilos))]
public sealed class MirrorSelectionTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    [LongestFact]
    public async Task Schema_AfterDropsAndRenames_HasTheSourcesTables_AndNoOtherTableIsDropped()
    {
        string[] tables = ["gone", "old", "left", "right", "again", "viewed", "taken"];
        await ExecuteAsync("CREATE SCHEMA ends;" + string.Concat(tables.Select(table =>
            $"CREATE TABLE ends.{table} (name text PRIMARY KEY); INSERT INTO ends.{table} VALUES ('{table}');")));
        await Sql.RunAsync($"CREATE STREAM {Name} WITH (prefix = 'ends_') MIRROR follow_postgres('shop', 'ends.*'), "
            + "follow_postgres('shop', 'ends.gone', types = {name: 'VARCHAR'})");
        foreach (var table in tables)
            await FollowsAsync($"ends_{table}", $"ends.{table}");

        await Sql.RunAsync("DROP TABLE ends_taken");
        await Sql.RunAsync("CREATE TABLE ends_taken AS SELECT 'mine' AS name");
        await ExecuteAsync("""
            SET search_path = ends; DROP TABLE gone, again, taken; ALTER TABLE ends.old RENAME TO new;
            ALTER TABLE ends.left RENAME TO swap; ALTER TABLE ends.right RENAME TO "left"; ALTER TABLE swap RENAME TO "right";
            DROP TABLE viewed; CREATE VIEW viewed AS SELECT 1; CREATE TABLE again (n int PRIMARY KEY); INSERT INTO again VALUES (2)
            """);
        await HasTablesAsync("ends_", "again left new right taken");
        await ExecuteAsync("CREATE TABLE ends.gone (n int PRIMARY KEY); INSERT INTO ends.gone VALUES (3)");
        await HasTablesAsync("ends_", "again gone left new right taken");

        foreach (var table in (string[])["again", "gone", "left", "new", "right"])
            await FollowsAsync($"ends_{table}", $"ends.{table}");

        Assert.Equal("mine", await Sql.TextAsync("FROM ends_taken"));
        var status = await StatusAsync(status => status.Copies.Count == 5);
        Assert.Equal((null, 0), (status.Problem, status.Warnings.Count));
    }

    [LongestFact]
    public async Task Schema_MigratedBeforeTheStreamFirstSeesIt_LeavesNoEmptyCopyBehind()
    {
        await ExecuteAsync("CREATE SCHEMA early; CREATE SCHEMA late; CREATE TABLE early.kept (id int PRIMARY KEY);"
            + "CREATE TABLE late.gone (id int PRIMARY KEY); CREATE TABLE late.before (id int PRIMARY KEY)");
        await Sql.RunAsync($"CREATE STREAM {Name} WITH (prefix = 'unseen_') MIRROR follow_postgres('shop', 'early.*')");
        await FollowsAsync("unseen_kept", "early.kept");
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        await Sql.RunAsync($"ALTER STREAM {Name} ADD follow_postgres('shop', 'late.*')");
        await HasTablesAsync("unseen_", "before gone kept");

        await ExecuteAsync("DROP TABLE late.gone; ALTER TABLE late.before RENAME TO after");
        await Sql.RunAsync($"ALTER STREAM {Name} START");

        await HasTablesAsync("unseen_", "after kept");
    }

    [LongestFact]
    public async Task TakenName_IsRefusedWithItsStream_UnlessItIsTheMirrorsUnchangedFormerCopy()
    {
        var create = $"CREATE STREAM {Name} WITH (prefix = 'pagila_') MIRROR follow_postgres('shop', 'pagila.*')";
        await ExecuteAsync("""
            CREATE SCHEMA pagila; CREATE TABLE pagila.customer (id int PRIMARY KEY); INSERT INTO pagila.customer VALUES (1), (2);
            CREATE SCHEMA chinook; CREATE TABLE chinook.customer (id int PRIMARY KEY, company text)
            """);
        await Sql.RunAsync(create);
        await FollowsAsync("pagila_customer", "pagila.customer");

        var other = $"CREATE STREAM other_{Name} WITH (prefix = 'pagila_') MIRROR follow_postgres('shop', 'chinook.*')";
        await Sql.RefusesAsync(other, $"pagila_customer is a copy of the stream {Name}");
        await Sql.RefusesAsync(other, "--prefix");
        await Sql.RunAsync($"DROP STREAM {Name}");
        await Sql.RefusesAsync(other, "The name pagila_customer is taken. That table has rows");
        Silos.Connect("elsewhere", As("postgres"));
        await Sql.RefusesAsync(create.Replace("'shop'", "'elsewhere'", StringComparison.Ordinal), "would replace");

        await ExecuteAsync("DELETE FROM pagila.customer WHERE id = 1; ALTER TABLE pagila.customer ADD city text DEFAULT 'Oslo'");
        await Sql.RunAsync(create);
        await FollowsAsync("pagila_customer", "pagila.customer");

        await Sql.RunAsync($"DROP STREAM {Name}");
        await Sql.RunAsync("INSERT INTO pagila_customer VALUES (9, 'mine')");
        await Sql.RefusesAsync(create, "would replace");
    }

    [LongestFact]
    public async Task LeftOutValues_AreNeverStored_ThroughRenamesAndInLaterTables()
    {
        await ExecuteAsync("""
            CREATE SCHEMA app; SET search_path = app;
            CREATE TABLE users (id int PRIMARY KEY, ssn text, password_hash text, name text, push_token text);
            CREATE TABLE sessions (id text PRIMARY KEY); CREATE TABLE logins (token text PRIMARY KEY);
            INSERT INTO users VALUES (1, 'hidden', 'hidden', 'visible', 'p'); INSERT INTO sessions VALUES ('hidden');
            INSERT INTO logins VALUES ('hidden')
            """);
        await using var appHost = await FakeAppHost.StartAsync();
        string[] options =
        [
            "--schema", "app", "--prefix", "app_", "--exclude", "sessions", "--exclude", "users.ssn", "--exclude", "*.iban",
            "--include", "*.push_token", "--name", Name,
        ];
        var run = await CliRun.RunAsync(
            appHost.Folder, ["mirror", "shop", .. options], (_, _, _) => Task.FromResult(new ClusterConnection(Silos.Client)));
        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains("suggest secrets: users.password_hash. ", run.Error, StringComparison.Ordinal);
        Assert.Contains("needs its key token", run.Error, StringComparison.Ordinal);
        await FollowsAsync("app_users", "(SELECT id, name, push_token FROM app.users) t");

        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        await ExecuteAsync("""
            SET search_path = app; INSERT INTO users VALUES (2, 'hidden', 'hidden', 'visible');
            ALTER TABLE users RENAME ssn TO swap; INSERT INTO users VALUES (3, 'hidden', 'hidden', 'visible');
            ALTER TABLE users RENAME name TO ssn2; ALTER TABLE users RENAME swap TO name; ALTER TABLE users RENAME password_hash TO pw;
            INSERT INTO users VALUES (4, 'hidden', 'hidden', 'visible'); ALTER TABLE sessions RENAME TO visits;
            CREATE TABLE banks (id int PRIMARY KEY, iban text, api_key text); INSERT INTO banks VALUES (1, 'hidden', 'hidden')
            """);
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        await FollowsAsync("app_users", "(SELECT id, ssn2, push_token FROM app.users) t");
        AssertStoresOnlyVisibleValues();

        await ExecuteAsync("ALTER TABLE app.users RENAME TO people");
        await HasTablesAsync("app_", "banks people");
        await FollowsAsync("app_people", "(SELECT id, ssn2, push_token FROM app.people) t");
        await FollowsAsync("app_banks", "(SELECT id FROM app.banks) t");
        AssertStoresOnlyVisibleValues();
        var status = await StatusAsync(status => status.Copies.Any(copy => copy.Message == "It leaves out name, pw."));

        // A table whose key is left out is listed, and is no copy that needs attention.
        Assert.Equal(["app_banks", "app_people"], status.Copies.Select(copy => copy.Table).Order(StringComparer.Ordinal));
        Assert.Contains(status.Warnings, warning => warning.StartsWith("The stream leaves out app.logins.", StringComparison.Ordinal));

        await Sql.RunAsync($"ALTER STREAM {Name} ADD follow_postgres('shop', 'app.people', include = ['pw', 'name'], exclude = ['ssn2'])");
        await FollowsAsync("app_people", "(SELECT id, pw, push_token FROM app.people) t");
        await Sql.RunAsync($"ALTER STREAM {Name} ADD follow_postgres('shop', 'app.*', include = ['logins.token'])");
        await FollowsAsync("app_logins", "app.logins");
    }

    [LongFact]
    public async Task WrongNames_AreRefused()
    {
        await ExecuteAsync("CREATE SCHEMA typo; CREATE TABLE typo.accounts (id int PRIMARY KEY, pin text)");

        await RefusesAsync("'typo.accounts', exclude = ['pim']", "has no column pim. It has id, pin.");
        await RefusesAsync("'typo.accounts', exclude = ['acounts.pin']", "There is no table acounts");
        await RefusesAsync("'typo.accounts', exclude = ['id']", "needs its key id");
        await RefusesAsync("'typo.*', exclude = ['pin']", "pin is a column, not a table");
        await RefusesAsync("'typo.*', exclude = ['typo.accounts']", "without its schema");
        await RefusesAsync("'typo.*', include = ['accounts']", "include takes columns");
        await Sql.RefusesAsync($"CREATE STREAM {Name} AS FROM follow_postgres('shop', 'typo.accounts', exclude = ['pin'])", "Only MIRROR");
        await Sql.RefusesAsync($"CREATE STREAM {Name} WITH (prefix = 'a.') MIRROR follow_postgres('shop', 'typo.*')", "A prefix has");

        Task RefusesAsync(string source, string reason) =>
            Sql.RefusesAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', {source})", reason);
    }

    private Task HasTablesAsync(string prefix, string expected) => Eventually.GivesAsync(
        async () => string.Join(' ', (await Silos.Client.Tables.ListAsync(Token)).Select(table => table.Name)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => name[prefix.Length..]).Order()),
        names => names == expected);

    /// <summary>The log of a table has the least and the greatest value of each column of each file that it ever had.</summary>
    private void AssertStoresOnlyVisibleValues()
    {
        var root = Path.Combine(Silos.Silos[0].Services.GetRequiredService<IConfiguration>()["Cluster:Stores:main:Url"]!, "tables");
        var commits = Directory.GetDirectories(root, "app_*")
            .SelectMany(table => Directory.GetFiles(table, "*.json", SearchOption.AllDirectories));
        var stored = string.Concat(commits.Select(File.ReadAllText));
        Assert.Contains("visible", stored, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", stored, StringComparison.Ordinal);
    }
}
