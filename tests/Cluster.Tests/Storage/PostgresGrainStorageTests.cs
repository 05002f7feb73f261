using Cluster.Silo.Storage;
using Npgsql;
using Orleans.Storage;

namespace Cluster.Tests.Storage;

[Trait("length", "long")]
public sealed class PostgresGrainStorageTests(PostgresGrainStorageTests.Fixture fixture)
    : GrainStorageContract, IClassFixture<PostgresGrainStorageTests.Fixture>
{
    private protected override StorageSilo Silo => fixture.Silo!;

    [Fact]
    public async Task Upgrade_ByManySilosAtOnceOverNothing_CreatesTheDatabase()
    {
        Assert.SkipWhen(fixture.WhyNot is not null, fixture.WhyNot ?? "");
        await using var database = DatabaseNamed("made \"new\"");

        await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => Task.Run(() => database.UpgradeAsync(CancellationToken.None))));

        await database.PingAsync(CancellationToken.None);
    }

    protected override Task<IGrainStorage> OpenAsync()
    {
        Assert.SkipWhen(fixture.WhyNot is not null, fixture.WhyNot ?? "");
        return Task.FromResult(fixture.Silo!.Storage);
    }

    private protected override GrainDatabase NewDatabase() => DatabaseNamed($"{Guid.NewGuid():N}");

    private PostgresGrainDatabase DatabaseNamed(string name) =>
        new("Default", new NpgsqlConnectionStringBuilder(fixture.Server!.ConnectionString) { Database = name }.ConnectionString);

    public sealed class Fixture : IAsyncLifetime
    {
        public string? WhyNot => Server is null ? PostgresServer.WhyNot : null;

        internal PostgresServer? Server { get; private set; }

        internal StorageSilo? Silo { get; private set; }

        public async ValueTask InitializeAsync()
        {
            Server = await PostgresServer.TryStartAsync();
            if (Server is not null)
                Silo = await StorageSilo.StartAsync("PostgresDatabase", Server.ConnectionString);
        }

        public async ValueTask DisposeAsync()
        {
            if (Silo is not null)
                await Silo.DisposeAsync();

            if (Server is not null)
                await Server.DisposeAsync();
        }
    }
}
