using Cluster.Locks.Fencing;
using Cluster.Registers;
using Cluster.Tests.Registers;
using Cluster.Tests.Transactions;
using Cluster.Transactions;

namespace Cluster.Tests.Shapes;

/// <summary>An update makes its change and loses nothing else, or it fails.</summary>
[Collection(SharedTransactions.Name)]
public sealed class UpdateTests(RegisterCluster cluster)
{
    private static readonly CustomerWithPoints Newer = new(10, 700);
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterRegisters Registers => cluster.Client.Registers;

    private ClusterTransactions Transactions => cluster.Client.Transactions;

    [LongTheory]
    [InlineData("in place")]
    [InlineData("async")]
    [InlineData("task")]
    [InlineData("compound")]
    [InlineData("async result")]
    public async Task StateUpdate_ThatCanChangeTheValue_Commits(string how)
    {
        await AddAsync(how);

        Assert.Equal(5, await Transactions.RunAsync(_ => Grain(how).TotalAsync(), Patient, Token));
    }

    [LongTheory]
    [InlineData("struct", "only a copy")]
    [InlineData("async struct", "only a copy")]
    [InlineData("block", "Return the new value")]
    [InlineData("assignment", "assigns to its parameter")]
    [InlineData("async assignment", "assigns to its parameter")]
    [InlineData("async void", "return a Task")]
    [InlineData("value task", "Use async and await")]
    [InlineData("postfix", "returns the old value")]
    [InlineData("throw", "still compiles")]
    public async Task StateUpdate_ThatWouldBeLost_Throws(string how, string message) =>
        Assert.Contains(message, (await Assert.ThrowsAsync<ArgumentException>(() => AddAsync(how))).Message, StringComparison.Ordinal);

    [LongFact]
    public async Task AsyncStateUpdate_ThatWouldUndoAWrite_Throws() => Assert.Contains(
        "would undo that write",
        (await Assert.ThrowsAsync<InvalidOperationException>(() => AddAsync("overlapping"))).Message,
        StringComparison.Ordinal);

    [LongFact]
    public async Task StateUpdates_OfOneTransaction_ThatWaitForTheLockTogether_AllCount()
    {
        var grain = Grain("parallel");
        var holder = Transactions.RunAsync(_ => grain.HoldAsync(), Patient, Token);
        await grain.UntilHeldAsync();

        await Task.WhenAll(holder, Transactions.RunAsync(_ => grain.AddInParallelAsync(), Patient, Token));

        Assert.Equal(5, await Transactions.RunAsync(_ => grain.TotalAsync(), Patient, Token));
    }

    [LongFact]
    public async Task State_OfANewerBuild_IsNotErased()
    {
        await DeclaredAsync(Newer);

        await RefusedAsync(() => AddAsync("old build"));
        await RefusedAsync(() => Transactions.RunAsync(_ => Grain("old build").AddAsync("read and write"), Patient, Token));
        await RefusedAsync(() => DeclaredAsync(new Customer(11)));

        Assert.Equal(Newer, await DeclaredAsync<CustomerWithPoints>(null));

        Task<T> DeclaredAsync<T>(T? value)
            where T : class => Transactions.RunDeclaredAsync(new DeclaredCustomer<T>(Grain("old build"), value), Patient, Token);
    }

    [LongFact]
    public async Task Register_OfANewerBuild_IsNotErased()
    {
        var written = await Registers.Get<CustomerWithPoints>("grown").WriteAsync(Newer, cancellationToken: Token);
        var old = Registers.Get<Customer>("grown");

        await RefusedAsync(() => old.CompareAndSetAsync(written.Version, new(11), null, Token).AsTask());
        await RefusedAsync(() => old.UpdateAsync(now => now.Value! with { Balance = 11 }, Token).AsTask());
        var read = (await old.ReadAsync(null, Token)).Value!;
        await RefusedAsync(() => Registers.Get<Customer>("grown").WriteAsync(read, cancellationToken: Token).AsTask());
        await RefusedAsync(async () =>
            await Registers.WriteManyAsync(new Dictionary<string, Customer> { ["grown"] = read }, cancellationToken: Token));
        await RefusedAsync(() => Transactions.RunAsync(
            async transaction => transaction.Write(old, (await transaction.ReadAsync(old, Token)).Value!), Patient, Token));

        Assert.Equal(Newer, (await Registers.Get<CustomerWithPoints>("grown").ReadAsync(null, Token)).Value);

        await Registers.Get<CustomerWithoutPoints>("grown").UpdateAsync(now => now.Value! with { Balance = 11 }, Token);
        await old.WriteAsync(new(12), cancellationToken: Token);
        Assert.Equal(new(13), (await old.UpdateAsync(now => new(now.Value!.Balance + 1), Token)).Value);
    }

    [LongFact]
    public async Task MapEntry_OfANewerBuild_IsNotErased()
    {
        await Registers.Map<CustomerWithPoints>("grown").PutAsync("ann", Newer, Token);
        var old = Registers.Map<Customer>("grown");
        var read = await Eventually.GivesAsync(() => old.ReadAsync(Token).AsTask(), entries => entries.Contains("ann"));

        await RefusedAsync(() => old.PutAsync("ann", read["ann"].Single(), Token).AsTask());
        await old.PutAsync("bob", new(1), Token);
    }

    [LongFact]
    public async Task FencedRegister_OfANewerBuild_IsNotErased_ButCanBeDeleted()
    {
        await new FencedRegister<CustomerWithPoints>(Registers, "grown/fenced").WriteAsync(Newer, 1, Token);
        var old = new FencedRegister<Customer>(Registers, "grown/fenced");

        await RefusedAsync(() => old.ReadAsync(2, Token).AsTask());

        Assert.False((await old.DeleteAsync(2, Token)).Exists);
    }

    private static async Task RefusedAsync(Func<Task> update) => Assert.Contains(
        "put [RemovedMembers(\"Points\")] on Customer",
        (await Assert.ThrowsAsync<RegisterTypeException>(update)).Message,
        StringComparison.Ordinal);

    private IUpdatesGrain Grain(string name) => cluster.Client.Grains.GetGrain<IUpdatesGrain>(name);

    private Task AddAsync(string how) => Transactions.RunAsync(_ => Grain(how).AddAsync(how), Patient, Token);
}
