using Cluster.Locks.Fencing;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Registers;

/// <summary>User calls cannot access the platform's reserved registers.</summary>
[Collection(SharedRegisters.Name)]
public sealed class ReservedNamesTests(RegisterCluster cluster)
{
    private const string Own = "cluster/sagas/trip-42";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterRegisters Registers => cluster.Client.Registers;

    public static TheoryData<string> Reserved() =>
        [Own, "cluster/saga-index/0/settled", "cluster/transactions/participant/account/1", "$decisions/7", "$fences/lock", "$outbox/7"];

    [Theory]
    [MemberData(nameof(Reserved))]
    public async Task EveryCall_WithANameOfThePlatform_IsRefusedWithAReason(string name)
    {
        Action[] calls =
        [
            () => Registers.Get<string>(name), () => Registers.Get<string>(name, RegisterDurability.Replicated),
            () => Registers.Counter(name), () => Registers.GrowOnlyCounter(name),
            () => Registers.Set<string>(name), () => Registers.Map<string>(name), () => Registers.MultiValue<string>(name),
            () => _ = new FencedRegister<int>(Registers, name),
        ];

        Assert.All(calls, call =>
            Assert.Contains("belongs to the platform itself", Assert.Throws<ArgumentException>(call).Message, StringComparison.Ordinal));
        await Assert.ThrowsAsync<ArgumentException>(() => Registers.ReadManyAsync<string>([name], cancellationToken: Token));
        await Assert.ThrowsAsync<ArgumentException>(
            () => Registers.WriteManyAsync([KeyValuePair.Create(name, "mine")], cancellationToken: Token));
        await Assert.ThrowsAsync<ArgumentException>(() => Registers.DescribeAsync(name, cancellationToken: Token));
    }

    [Fact]
    public async Task OtherNamesThatBeginWithCluster_AreTheUsers()
    {
        await Registers.Get<string>("cluster/notes").WriteAsync("mine", cancellationToken: Token);
        await Registers.Map<string>("cluster/map").PutAsync(Own, "a key is no name", Token);

        Assert.Equal("mine", (await Registers.Get<string>("cluster/notes").ReadAsync(cancellationToken: Token)).Value);
        await Eventually.TrueAsync(
            async () => (await Registers.Map<string>("cluster/map").ReadAsync(Token))[Own].SequenceEqual(["a key is no name"]),
            "the map has the key");
    }

    [Fact]
    public async Task SilosWriteThePlatformsRegisters_AndNoListShowsThem()
    {
        var silo = cluster.Silos[0].Services.GetRequiredService<ClusterRegisters>();
        await silo.GetReserved<string>(Own).WriteAsync("a saga", cancellationToken: Token);
        await Registers.Get<string>("cluster/sagas").WriteAsync("mine", cancellationToken: Token);

        var listed = await Eventually.GivesAsync(
            () => Registers.ListAsync("cluster/sagas", cancellationToken: Token), found => found.Count > 0);

        Assert.Equal("a saga", (await silo.GetReserved<string>(Own).ReadAsync(cancellationToken: Token)).Value);
        Assert.Equal("cluster/sagas", Assert.Single(listed).Name);
    }

    /// <summary>Calls the gateway directly, because the client library rejects such operations itself.</summary>
    [Fact]
    public async Task ClientWithoutTheCheck_ChangesNothingOfThePlatform_AndItsOtherOperationsGoOn()
    {
        var gateway = cluster.Client.Grains.GetGrain<IRegisterGateway>(0);
        RegisterOp[] ops = [Write("cluster/sagas/unchecked", 1), Write("types/unchecked", 2)];
        var reply = await gateway.ExecuteAsync(ops);

        Assert.Equal(RegisterReplyKind.Denied, reply.Replies[0].Kind);
        Assert.NotEqual(RegisterReplyKind.Denied, reply.Replies[1].Kind);
        await Eventually.TrueAsync(
            async () => (await Registers.Get<AnyValue>("types/unchecked").ReadAsync(cancellationToken: Token)).Exists,
            "the other one is written");
        Assert.False(
            (await Registers.GetReserved<string>("cluster/sagas/unchecked").ReadAsync(cancellationToken: Token)).Exists);

        RegisterOp Write(string name, long number) => new()
        {
            Id = new RegisterOpId(Guid.NewGuid(), number),
            Name = name,
            Kind = RegisterOpKind.Write,
            Value = Registers.Bytes("mine"),
            Timeout = TimeSpan.FromMinutes(1),
        };
    }
}
