using Cluster.Silo.Data.Jobs;
using Cluster.Silo.Locks;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Storage;

namespace Cluster.Tests.Storage;

public sealed class SqliteGrainStorageTests(SqliteGrainStorageTests.Fixture fixture)
    : GrainStorageContract, IClassFixture<SqliteGrainStorageTests.Fixture>
{
    private protected override StorageSilo Silo => fixture.Silo;

    /// <summary>Grain state is stored under these names, so a renamed class needs [GrainType] with its old name.</summary>
    [Theory]
    [InlineData(typeof(JobGrain), "job")]
    [InlineData(typeof(JobIndexGrain), "jobindex")]
    [InlineData(typeof(LockShardGrain), "lockshard")]
    [InlineData(typeof(CountDownLatchGrain), "countdownlatch")]
    [InlineData(typeof(BarrierGrain), "barrier")]
    public void TypeOfAGrainWithStoredState_StaysAsItIsStored(Type grain, string stored) =>
        Assert.Equal(stored, fixture.Silo.Services.GetRequiredService<GrainTypeResolver>().GetGrainType(grain).ToString());

    protected override Task<IGrainStorage> OpenAsync() => Task.FromResult(fixture.Silo.Storage);

    private protected override GrainDatabase NewDatabase() =>
        new SqliteGrainDatabase("Default", $"Data Source={fixture.Folder.File($"{Guid.NewGuid():N}.db")}");

    public sealed class Fixture : IAsyncLifetime
    {
        public TemporaryFolder Folder { get; } = new();

        internal StorageSilo Silo { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Silo = await StorageSilo.StartAsync("Sqlite", $"Data Source={Folder.File("grains.db")}");

        public async ValueTask DisposeAsync()
        {
            await Silo.DisposeAsync();
            Folder.Dispose();
        }
    }
}
