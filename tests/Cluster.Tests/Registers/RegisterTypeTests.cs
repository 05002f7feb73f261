using Cluster.Locks.Fencing;
using Cluster.Registers;
using Cluster.Tests.Registers.Typing;

namespace Cluster.Tests.Registers;

/// <summary>Reading a value as an incompatible type fails, whichever API writes and reads it.</summary>
[Collection(SharedRegisters.Name)]
public sealed class RegisterTypeTests(RegisterCluster cluster)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterRegisters Registers => cluster.Client.Registers;

    [Fact]
    public async Task ReadAsync_OfAnInt_ConvertsItExactlyOrRefuses()
    {
        await Registers.Get<int>("types/int").WriteAsync(100, cancellationToken: Token);
        await Registers.Get<int>("types/negative").WriteAsync(-1, cancellationToken: Token);

        Assert.Equal(100u, (await Registers.Get<uint>("types/int").ReadAsync(cancellationToken: Token)).Value);
        Assert.Equal(100.0, (await Registers.Get<double>("types/int").ReadAsync(cancellationToken: Token)).Value);
        Assert.Equal(
            100L, (await Registers.Get<long>("types/int").ReadAsync(ConsistencyLevel.BoundedStaleness(TimeSpan.Zero), Token)).Value);
        await AssertRefusedAsync(() => Registers.Get<bool>("types/int").ReadAsync(cancellationToken: Token));
        await AssertRefusedAsync(() => Registers.Get<uint>("types/negative").ReadAsync(cancellationToken: Token));
    }

    [Fact]
    public async Task ReadAsync_OfAClassWithAnotherMember_IsRefused_AndOfOneThatHasGrownIsNot()
    {
        await Registers.Get<Order>("types/order").WriteAsync(new Order { Cents = 1250 }, cancellationToken: Token);

        Assert.Equal(1250, (await Registers.Get<Purchase>("types/order").ReadAsync(cancellationToken: Token)).Value!.Cents);
        await AssertRefusedAsync(() => Registers.Get<OrderWithFraction>("types/order").ReadAsync(cancellationToken: Token));
        await AssertRefusedAsync(() => Registers.Get<OrderWithFraction>("types/order").UpdateAsync(order => order.Value!, Token));
    }

    [Fact]
    public async Task WeakerLevelsAndSessions_RefuseAsStrongReadsDo()
    {
        var session = ConsistencyLevel.Session(new RegisterSession());
        await Registers.Get<bool>("types/session").WriteAsync(true, session, cancellationToken: Token);

        await AssertRefusedAsync(() => Registers.Get<int>("types/session").ReadAsync(session, Token));
        Assert.True((await Registers.Get<bool>("types/session").ReadAsync(session, Token)).Value);
    }

    [Fact]
    public async Task CompareAndSetAsync_OverAnotherVersionOfAnotherType_SaysThatNothingWasWritten()
    {
        await Registers.Get<bool>("types/cas").WriteAsync(true, cancellationToken: Token);

        var refusal = await Assert.ThrowsAsync<RegisterTypeException>(
            async () => await Registers.Get<int>("types/cas").CompareAndSetAsync(RegisterVersion.None, 5, cancellationToken: Token));

        Assert.StartsWith("Nothing was written", refusal.Message, StringComparison.Ordinal);
        Assert.True((await Registers.Get<bool>("types/cas").ReadAsync(cancellationToken: Token)).Value);
    }

    [Fact]
    public async Task TypesThatMerge_RefuseAsRegistersDo()
    {
        await Registers.Set<int>("types/set").AddAsync(-7, Token);
        await Registers.Map<int>("types/map").PutAsync("key", -7, Token);
        await Registers.MultiValue<int>("types/all").WriteAsync(-7, Token);

        await Eventually.TrueAsync(async () => (await Registers.Set<long>("types/set").ReadAsync(Token)).SetEquals([-7]), "the set has -7");
        await EventuallyRefusedAsync(() => Registers.Set<uint>("types/set").ReadAsync(Token));
        await EventuallyRefusedAsync(() => Registers.Map<uint>("types/map").ReadAsync(Token));
        await EventuallyRefusedAsync(() => Registers.MultiValue<uint>("types/all").ReadAsync(Token));
        await Registers.Set<int>("types/set").RemoveAsync(-7, Token);
        await Eventually.TrueAsync(async () => (await Registers.Set<int>("types/set").ReadAsync(Token)).Count == 0, "the removal is seen");
    }

    [Fact]
    public async Task Transactions_RefuseWhatTheyReadAsAnotherType()
    {
        await Registers.Get<bool>("types/transaction").WriteAsync(true, cancellationToken: Token);

        await Assert.ThrowsAsync<RegisterTypeException>(() => cluster.Client.Transactions.RunAsync(
            async transaction => await transaction.ReadAsync(Registers.Get<int>("types/transaction"), Token), cancellationToken: Token));
    }

    [Fact]
    public async Task FencedRegister_RefusesAnotherType()
    {
        await new FencedRegister<int>(Registers, "types/fenced").WriteAsync(1250, 1, Token);

        Assert.Equal(1250L, (await new FencedRegister<long>(Registers, "types/fenced").PeekAsync(cancellationToken: Token)).Value);
        await AssertRefusedAsync(() => new FencedRegister<double>(Registers, "types/fenced").PeekAsync(cancellationToken: Token));
    }

    [Fact]
    public async Task ReadAsync_AsAnyValue_ShowsWhatProgramsWrote()
    {
        await Registers.Get<decimal>("types/any").WriteAsync(12.5m, cancellationToken: Token);

        Assert.Equal(("Decimal", "12.5"), (await Registers.Get<AnyValue>("types/any").ReadAsync(cancellationToken: Token)).Value is { } any
            ? (any.Type, any.Text)
            : default);
        Assert.False((await Registers.Get<AnyValue>("types/none").ReadAsync(cancellationToken: Token)).Exists);
        await Assert.ThrowsAsync<ArgumentException>(
            async () => await Registers.Get<AnyValue>("types/any").WriteAsync(new AnyValue("", "5", false, 1), cancellationToken: Token));
    }

    private static Task AssertRefusedAsync<T>(Func<ValueTask<T>> read) =>
        Assert.ThrowsAsync<RegisterTypeException>(async () => await read());

    /// <summary>Convergent types are read from one replica, which may not have the value yet.</summary>
    private static Task EventuallyRefusedAsync<T>(Func<ValueTask<T>> read) => Eventually.TrueAsync(
        async () =>
        {
            try
            {
                await read();
                return false;
            }
            catch (RegisterTypeException)
            {
                return true;
            }
        },
        "the value is refused");
}
