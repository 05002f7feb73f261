using Cluster.LocalHosting.Arguments;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Servers;
using Cluster.LocalHosting.Supervision;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;

namespace Cluster.Tests.LocalHosting;

public sealed class ServerSelectionTests : IDisposable
{
    private readonly TestFolder _folder = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Given_AConnectionString_IsUsedEvenWhenEmbeddedIsAskedFor()
    {
        var selection = Selection(new() { Embedded = true }, ("ConnectionStrings:redis", "10.0.0.5:6379,password=x"));

        await using var driver = await selection.SelectRedisAsync(Cancelled);

        Assert.Equal("given by ConnectionStrings:redis", driver.Source);
        Assert.Equal("10.0.0.5:6379,password=x", driver.ConnectionString);
        Assert.Equal(["10.0.0.5:6379"], driver.Endpoints);
    }

    [Fact]
    public async Task Given_TheDatabase_NeedsNoServerOfThisMachine()
    {
        var selection = Selection(new(), ("ConnectionStrings:grains", "Host=db;Username=me;Password=x;Database=grains"));

        await using var server = await selection.SelectPostgresAsync(Cancelled);
        await using var database = selection.SelectGrains(server);

        Assert.Equal("given by ConnectionStrings:grains", server.Source);
        Assert.Equal(["db:5432"], server.Endpoints);
        Assert.Equal("PostgresDatabase", database.ProviderType);
    }

    [Fact]
    public async Task Given_TheServer_HoldsTheDatabase()
    {
        var selection = Selection(new(), ("ConnectionStrings:pg", "Host=db;Username=me;Password=x"));

        await using var server = await selection.SelectPostgresAsync(Cancelled);
        await using var database = selection.SelectGrains(server);

        Assert.Contains("Database=grains", database.ConnectionString, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Embedded_OnRequest_IsOneFileForAll()
    {
        var selection = Selection(new() { Embedded = true });

        await using var redis = await selection.SelectRedisAsync(Cancelled);
        await using var server = await selection.SelectPostgresAsync(Cancelled);
        await using var database = selection.SelectGrains(server);

        Assert.All(
            [redis, server, database],
            d => Assert.Equal(
                ("Sqlite", $"Data Source={Path.Combine(_folder.FolderPath, "cluster.db")}"), (d.ProviderType, d.ConnectionString)));
        Assert.True((await redis.CheckAsync(Cancelled)).IsHealthy);
    }

    [Fact]
    public async Task NewFolder_WithoutAnOption_IsEmbeddedWhateverIsInstalled()
    {
        var (redis, server) = await BeginAsync(new());

        Assert.All([redis, server], driver => Assert.Equal("embedded SQLite (the default for --storage)", driver.Source));
    }

    [Fact]
    public async Task Servers_ForAFolderThatBeganEmbedded_AreRefusedWithTheRemedy()
    {
        await BeginAsync(new());
        await File.WriteAllBytesAsync(Path.Combine(_folder.FolderPath, "cluster.db"), [], Cancelled);

        var thrown = await Assert.ThrowsAsync<CannotStartException>(() => BeginAsync(new() { Servers = true }));

        Assert.StartsWith(
            $"--storage servers cannot be used with {_folder.FolderPath}: the data of 'redis' is in SQLite",
            thrown.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Containers_OnceAskedFor_AreStayedWith()
    {
        Assert.False(Selection(new()).SelectContainers());
        var selection = Selection(new() { Containers = true });
        Assert.True(selection.SelectContainers());
        await selection.SaveAsync(Cancelled);

        Assert.True(Selection(new()).SelectContainers());
        var thrown = await Assert.ThrowsAsync<CannotStartException>(() => BeginAsync(new() { Embedded = true }));
        Assert.Contains("the data of 'redis' is in a container's volume", thrown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Folder_ThatBeganEmbedded_StaysSoWhateverIsInstalled()
    {
        await BeginAsync(new() { Embedded = true });
        await File.WriteAllBytesAsync(Path.Combine(_folder.FolderPath, "cluster.db"), [], Cancelled);

        var (redis, server) = await BeginAsync(new());

        AssertStaysEmbedded(redis, server);
    }

    [Fact]
    public async Task Folder_WrittenBeforeThereWasARecord_StaysWithTheStoreOfItsRegisters()
    {
        WriteReleasedDatabase();
        Directory.CreateDirectory(Path.Combine(_folder.FolderPath, "pg"));
        await File.WriteAllTextAsync(Path.Combine(_folder.FolderPath, "pg", "PG_VERSION"), "7\n", Cancelled);

        var (redis, server) = await BeginAsync(new());

        AssertStaysEmbedded(redis, server);
    }

    [Fact]
    public async Task Folder_WhoseStoreWasDeleted_StartsEmpty()
    {
        await BeginAsync(new() { Embedded = true });

        var (redis, _) = await BeginAsync(
            new(), ("ConnectionStrings:redis", "10.0.0.5:6379"), ("ConnectionStrings:grains", "Host=db;Username=me;Password=x"));

        Assert.Equal("given by ConnectionStrings:redis", redis.Source);
    }

    [Theory]
    [InlineData("pg", "PG_VERSION", "--embedded", "PostgreSQL")]
    [InlineData("redis", "server.conf", "--embedded", "Redis")]
    [InlineData("redis", "server.conf", "--garnet", "Redis")]
    [InlineData("redis", "garnet.conf", "--embedded", "Garnet")]
    public async Task Option_ThatAsksForAnotherStoreThanHasTheData_IsRefusedWithTheRemedy(
        string resource, string file, string option, string store)
    {
        var data = Directory.CreateDirectory(Path.Combine(_folder.FolderPath, resource)).FullName;
        await File.WriteAllTextAsync(Path.Combine(data, file), "7\n", Cancelled);

        var thrown = await Assert.ThrowsAsync<CannotStartException>(
            () => BeginAsync(new() { Embedded = option == "--embedded", Garnet = option == "--garnet" }));

        Assert.StartsWith(
            $"{option} cannot be used with {_folder.FolderPath}: the data of '{resource}' is in {store} ({data})",
            thrown.Message,
            StringComparison.Ordinal);
        Assert.EndsWith($"Omit {option}, or start over in another folder with --data DIR.", thrown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ConnectionString_OfAnotherStoreThanHasTheRegisters_IsRefused()
    {
        WriteReleasedDatabase();

        var thrown = await Assert.ThrowsAsync<CannotStartException>(
            () => BeginAsync(
                new(), ("ConnectionStrings:redis", "10.0.0.5:6379"), ("ConnectionStrings:grains", "Host=db;Username=me;Password=x")));

        Assert.StartsWith("ConnectionStrings:grains cannot be used with", thrown.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("redis", "localhost:6379,passwort=secret", "at 'passwort'")]
    [InlineData("redis", "password=secret", "such as '127.0.0.1:6379,password=secret'")]
    [InlineData("grains", "Host=db;Passwort=secret", "such as 'Host=db;Username=me;Password=secret;Database=grains'")]
    [InlineData("grains", "postgres://me@db", "such as 'Host=db;Username=me;Password=secret;Database=grains'")]
    public async Task ConnectionString_ThatCannotBeRead_IsNamedAsItWasTyped(string name, string value, string hint)
    {
        var thrown = await Assert.ThrowsAsync<CannotStartException>(
            () => BeginAsync(new() { Embedded = true }, ($"ConnectionStrings:{name}", value)));

        Assert.StartsWith($"ConnectionStrings:{name} cannot be read", thrown.Message, StringComparison.Ordinal);
        Assert.Contains(hint, thrown.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("Parameter", thrown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_ThatWasGiven_HasToBeGivenAgainAndItsPasswordIsNotKept()
    {
        await BeginAsync(new(), ("ConnectionStrings:redis", "10.0.0.5:6379,password=secret"), (
            "ConnectionStrings:grains", "Host=db;Username=me;Password=secret"));

        var thrown = await Assert.ThrowsAsync<CannotStartException>(() => BeginAsync(new()));
        var (moved, _) = await BeginAsync(new(), ("ConnectionStrings:redis", "10.0.0.6:6379,password=secret"), (
            "ConnectionStrings:grains", "Host=db;Username=me;Password=secret"));

        Assert.Contains(
            "is on the server at 10.0.0.5:6379, which ConnectionStrings:redis specified at an earlier start",
            thrown.Message,
            StringComparison.Ordinal);
        Assert.Equal(["10.0.0.6:6379"], moved.Endpoints);
        Assert.DoesNotContain(
            "secret", await File.ReadAllTextAsync(Path.Combine(_folder.FolderPath, "stores.json"), Cancelled), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_OfAPostgresThatIsNotHere_IsNotSilentlyLeftAside()
    {
        Directory.CreateDirectory(Path.Combine(_folder.FolderPath, "pg"));
        await File.WriteAllTextAsync(Path.Combine(_folder.FolderPath, "pg", "PG_VERSION"), "7\n", Cancelled);

        var thrown = await Assert.ThrowsAsync<CannotStartException>(() => Selection(new()).SelectPostgresAsync(Cancelled));

        Assert.StartsWith(
            $"{Path.Combine(_folder.FolderPath, "pg")} contains data for PostgreSQL 7, which is not installed", thrown.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_OfARedisThatIsNotThere_IsUnhealthyWithTheReason()
    {
        await using var driver = new RedisDriver("127.0.0.1:1", "given");

        var report = await driver.CheckAsync(Cancelled);

        Assert.False(report.IsHealthy);
        Assert.StartsWith("does not answer PING at 127.0.0.1:1", report.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_OfAPostgresThatIsNotThere_IsUnhealthyWithTheReason()
    {
        await using var driver = new PostgresDriver("Host=127.0.0.1;Port=1;Username=me;Password=x", "given");

        var report = await driver.CheckAsync(Cancelled);

        Assert.False(report.IsHealthy);
        Assert.Contains("Connection refused", report.Reason, StringComparison.Ordinal);
    }

    /// <summary>Selects the servers and records the choice, as an AppHost does at startup.</summary>
    private async Task<(StorageDriver Redis, StorageDriver Server)> BeginAsync(
        AppHostOptions options, params (string Key, string Value)[] configuration)
    {
        var selection = Selection(options, configuration);
        await using var redis = await selection.SelectRedisAsync(Cancelled);
        await using var server = await selection.SelectPostgresAsync(Cancelled);
        await selection.SaveAsync(Cancelled);
        return (redis, server);
    }

    private static void AssertStaysEmbedded(StorageDriver redis, StorageDriver server) => Assert.All(
        [redis, server],
        driver => Assert.Equal(("Sqlite", "embedded SQLite (it has the data of this folder)"), (driver.ProviderType, driver.Source)));

    /// <summary>Creates the tables of commit cb6f639, with the row that initializes a cluster's registers.</summary>
    private void WriteReleasedDatabase()
    {
        using var connection = new SqliteConnection($"Data Source={_folder.FolderPath}/cluster.db;Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = """
            CREATE TABLE IF NOT EXISTS ClusterMember (ClusterId TEXT);
            CREATE TABLE IF NOT EXISTS OrleansStorage
            (
                GrainIdHash INTEGER, GrainIdN0 INTEGER, GrainIdN1 INTEGER, GrainTypeHash INTEGER, GrainTypeString TEXT,
                    GrainIdExtensionString TEXT, ServiceId TEXT,
                PayloadBinary BLOB, ModifiedOn TEXT, Version INTEGER
            );
            INSERT INTO OrleansStorage
                VALUES (952065022, 0, 0, -2066246, 'registers', 'configurations', 'cluster-platform', x'20', '2026-12-18 00:31:26', 22);
            """;
        command.ExecuteNonQuery();
    }

    private ServerSelection Selection(AppHostOptions options, params (string Key, string Value)[] configuration) => new(
        new ConfigurationBuilder().AddInMemoryCollection(configuration.ToDictionary(c => c.Key, c => (string?)c.Value)).Build(),
        options with { DataFolder = _folder.FolderPath },
        new ProcessLauncher(),
        new PortAllocator());
}
