using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using static Cluster.Tests.Registers.PrefixWatchTests;

namespace Cluster.Tests.Registers;

/// <summary>Tests registers that expire with their owner's lease. The tests control the owner's clock and network.</summary>
[Collection(SharedRegisters.Name)]
public sealed class RegisterLeaseTests : ILocalRegisters
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _time = new();
    private readonly ClusterRegisters _registers;
    private readonly ClusterRegisters _owner;
    private volatile Func<RegisterOp, Task<RegisterReply>>? _compare;

    public RegisterLeaseTests(RegisterCluster cluster)
    {
        _registers = cluster.Client.Registers;
        var grains = cluster.Silos[0].Services.GetRequiredService<IGrainFactory>();
        _owner = new ClusterRegisters(grains, _time, new RegistersClientOptions { Timeout = Hour }, null, () => this);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    Task<RegisterReply>? ILocalRegisters.TryExecute(RegisterOp op) => !op.IsRead && _compare is { } compare ? compare(op) : SendAsync(op);

    [Fact]
    public async Task Lease_RenewedAndDisposed_ShowsWatchersOnlyItsWritesAndItsEnd()
    {
        await using var watch = _registers.WatchPrefixAsync<string>("leased/", cancellationToken: Token).GetAsyncEnumerator(Token);
        await using var single = _registers.Get<string>("leased/a").WatchAsync(cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal("Listed  ", await NextAsync(watch));
        await using var lease = _owner.CreateLease(Hour);
        await lease.WriteAsync("leased/a", "here", Token);
        Assert.Equal(("Written leased/a here", lease.Id), (await NextAsync(watch), watch.Current.Lease));
        Assert.True(await single.MoveNextAsync());
        var (next, end) = (NextAsync(watch), single.MoveNextAsync().AsTask());

        await RenewedAsync("leased/a");
        await lease.WriteAsync("leased/b", "too", Token);
        Assert.Equal("Written leased/b too", await next);
        Assert.True(await lease.DeleteAsync("leased/b", Token));
        Assert.Equal("Deleted leased/b ", await NextAsync(watch));
        await lease.DisposeAsync();

        Assert.False((await ReadAsync("leased/a")).Exists);
        Assert.Equal("Deleted leased/a ", await NextAsync(watch));
        Assert.True(await end && !single.Current.Exists);
        Assert.False(lease.Lost.IsCancellationRequested);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => lease.WriteAsync("leased/a", "late", Token));
    }

    [Fact]
    public async Task Lease_WhoseRegisterASuccessorTook_IsLost_AndLeavesTheSameValueAlone()
    {
        await using var first = _owner.CreateLease(Hour);
        await using var second = _registers.CreateLease(Hour);
        await first.WriteAsync("succeeded", "same", Token);
        Assert.False(await second.TryWriteAsync("succeeded", "same", Token));
        await second.WriteAsync("succeeded", "same", Token);

        _time.Advance(Hour / 3);
        await Eventually.TrueAsync(() => first.Lost.IsCancellationRequested, "the first owner knows");
        var lost = await Assert.ThrowsAsync<RegisterLeaseLostException>(() => first.WriteAsync("succeeded", "again", Token));
        await first.DisposeAsync();

        Assert.Contains("'succeeded' was overwritten", lost.Message, StringComparison.Ordinal);
        Assert.Equal(second.Id, (await ReadAsync("succeeded")).Lease);
    }

    [Fact]
    public async Task Deletion_ThatASiloCarriesOutLate_LeavesTheSuccessorsValue()
    {
        var (lease, late) = (_owner.CreateLease(Hour), new List<RegisterOp>());
        await lease.WriteAsync("late", "first", Token);
        _compare = op =>
        {
            late.Add(op);
            return Task.FromResult(RegisterReply.Unknown);
        };
        await lease.DisposeAsync();
        await _registers.Get<string>("late").WriteAsync("successor", cancellationToken: Token);

        Assert.NotEmpty(late);
        Assert.All(await Task.WhenAll(late.Select(SendAsync)), reply => Assert.Equal(RegisterReplyKind.Mismatch, reply.Kind));
        Assert.Equal("successor", (await ReadAsync("late")).Value);
    }

    [Fact]
    public async Task Disposal_AfterADeletionThatWasCancelled_DeletesTheRegister()
    {
        var lease = _owner.CreateLease(Hour);
        await lease.WriteAsync("left over", "x", Token);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => lease.DeleteAsync("left over", new CancellationToken(true)));

        await lease.DisposeAsync();

        Assert.False((await ReadAsync("left over")).Exists);
    }

    [Fact]
    public async Task Lease_WhoseRenewalTookEffectUnanswered_GoesOn()
    {
        await using var lease = _owner.CreateLease(Hour);
        await lease.WriteAsync("unanswered", "x", Token);
        _compare = async op =>
        {
            _compare = null;
            await SendAsync(op);
            return await new TaskCompletionSource<RegisterReply>().Task;
        };

        await RenewedAsync("unanswered");
        await RenewedAsync("unanswered");

        lease.ThrowIfLost();
    }

    [Fact]
    public async Task Lease_ThatCannotRenew_IsLostBeforeItsRegistersExpire()
    {
        await using var lease = _owner.CreateLease(Hour);
        await lease.WriteAsync("cut off", "x", Token);
        _compare = _ => new TaskCompletionSource<RegisterReply>().Task;

        _time.Advance(Hour * 0.85);
        Assert.False(lease.Lost.IsCancellationRequested);
        _time.Advance(Hour * 0.1);

        Assert.True(lease.Lost.IsCancellationRequested);
        var lost = Assert.Throws<RegisterLeaseLostException>(lease.ThrowIfLost);
        Assert.Contains("could not be renewed", lost.Message, StringComparison.Ordinal);
        _compare = null;
    }

    [Fact]
    public async Task ManualLease_NotRenewed_Expires_AndCannotBeRenewedThen()
    {
        var lease = _registers.GetManualLease(_owner.CreateManualLease(TimeSpan.FromSeconds(1)).Id);
        await lease.WriteAsync("manual", "x", Token);

        await Eventually.GivesAsync(() => ReadAsync("manual"), read => !read.Exists);

        Assert.Equal((false, false), (await lease.RenewAsync("manual", Token), await lease.DeleteAsync("manual", Token)));
    }

    [Fact]
    public async Task LeasedValue_OfAnyType_IsReadAsWithoutALease()
    {
        var lease = _registers.CreateManualLease(Hour);
        await lease.WriteAsync("typed/number", 7, Token);
        await lease.WriteAsync<string?>("typed/null", null, Token);
        await lease.WriteAsync<List<object>>("typed/list", [1, "two", new List<int> { 3 }], Token);
        await _registers.Get<string>("typed/plain").WriteAsync($"\u001elease {lease.Id}\u0001\0\0\0", cancellationToken: Token);

        Assert.Equal(7L, (await _registers.Get<long>("typed/number").ReadAsync(cancellationToken: Token)).Value);
        Assert.Equal("7", (await _registers.Get<AnyValue>("typed/number").ReadAsync(cancellationToken: Token)).Value!.Text);
        Assert.Equal("two", (await _registers.Get<List<object>>("typed/list").ReadAsync(cancellationToken: Token)).Value![1]);
        Assert.True(await ReadAsync("typed/null") is { Exists: true, Value: null, Lease: not null });
        Assert.Null((await ReadAsync("typed/plain")).Lease);
        await Assert.ThrowsAsync<RegisterTypeException>(() => ReadAsync("typed/number"));
    }

    [Fact]
    public async Task Lease_GivenWhatIsWrong_SaysSo()
    {
        await using var lease = _owner.CreateLease();

        Assert.Throws<ArgumentException>(() => _owner.CreateLease(TimeSpan.FromMilliseconds(999)));
        Assert.Throws<ArgumentException>(() => _owner.CreateLease(Hour * 2));
        Assert.Throws<ArgumentException>(() => _owner.GetManualLease(new string('f', 24)));
        Assert.Throws<ArgumentException>(() => _owner.GetManualLease("mine"));
        await Assert.ThrowsAsync<ArgumentException>(() => lease.WriteAsync("cluster/sagas/x", 1, Token));
    }

    private Task<RegisterReply> SendAsync(RegisterOp op) =>
        _registers.ExecuteAsync(op with { Timeout = _registers.Timeout }, CancellationToken.None);

    private async Task<RegisterValue<string>> ReadAsync(string name) =>
        await _registers.Get<string>(name).ReadAsync(cancellationToken: Token);

    private async Task RenewedAsync(string name)
    {
        var before = await ReadAsync(name);
        _time.Advance(Hour / 3);
        await Eventually.GivesAsync(() => ReadAsync(name), read => read.Version > before.Version);
    }
}
