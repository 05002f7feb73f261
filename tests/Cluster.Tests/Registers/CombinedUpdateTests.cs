using Cluster.Registers;

namespace Cluster.Tests.Registers;

/// <summary>Updates that start from a remembered value, or share a write.</summary>
[Collection(SharedRegisters.Name)]
public sealed class CombinedUpdateTests(RegisterCluster cluster)
{
    private static readonly AsyncLocal<int> Caller = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterRegisters Registers => cluster.Client.Registers;

    [Fact]
    public async Task Updates_AtOnce_HaveTheirOwnVersionsContextsAndExceptions()
    {
        var register = Registers.Get<int>("combined/many");
        await register.WriteAsync(0, cancellationToken: Token);

        var results = await Task.WhenAll(Enumerable.Range(0, 100).Select(caller => Task.Run(() => UpdateAsync(caller))));

        var made = results.OfType<(RegisterValue<int> Seen, RegisterValue<int> Made)>().OrderBy(one => one.Made.Version).ToList();
        Assert.Equal(Enumerable.Range(1, 90), made.Select(one => one.Made.Value));
        Assert.Equal(made.SkipLast(1).Select(one => one.Made.Version), made.Skip(1).Select(one => one.Seen.Version));
        Assert.False((await register.CompareAndSetAsync(made[^2].Made.Version, -1, cancellationToken: Token)).Succeeded);
        Assert.True((await register.CompareAndSetAsync(made[^1].Made.Version, -1, cancellationToken: Token)).Succeeded);

        async Task<object?> UpdateAsync(int caller)
        {
            Caller.Value = caller;
            RegisterValue<int> seen = default!;
            var updating = register.UpdateAsync(
                now => Caller.Value % 10 == 0 ? throw new FormatException() : (seen = now).Value + 1, Token);
            if (caller % 10 == 0)
            {
                await Assert.ThrowsAsync<FormatException>(updating.AsTask);
                return null;
            }

            var result = await updating;
            return (seen, result);
        }
    }

    [Fact]
    public async Task Update_WhoseFunctionRefusesTheRememberedValue_GetsTheCurrentOne()
    {
        var register = Registers.Get<int>("combined/stock");
        await register.UpdateAsync(_ => 0, Token);
        await cluster.Other.Registers.Get<int>(register.Name).WriteAsync(5, cancellationToken: Token);

        var left = await register.UpdateAsync(now => now.Value > 0 ? now.Value - 1 : throw new InvalidOperationException(), Token);

        Assert.Equal(4, left.Value);
    }

    [Fact]
    public async Task Update_AfterADeletionOrAnAbortedTransaction_StartsFromWhatIsThere()
    {
        var register = Registers.Get<int>("combined/undone");
        await register.UpdateAsync(_ => 7, Token);
        await cluster.Other.Registers.Get<int>(register.Name).DeleteAsync(cancellationToken: Token);
        Assert.Equal(1, (await register.UpdateAsync(now => now.Value + 1, Token)).Value);

        await Assert.ThrowsAsync<FormatException>(() => cluster.Client.Transactions.RunAsync(
            async _ =>
            {
                await register.UpdateAsync(now => now.Value + 100, Token);
                throw new FormatException();
            },
            cancellationToken: Token));

        Assert.Equal(2, (await register.UpdateAsync(now => now.Value + 1, Token)).Value);
    }

    [Fact]
    public async Task CompareAndSet_ThatExpectsAnotherValueAtTheSameVersion_IsRefused()
    {
        var register = Registers.Get<int>("combined/replaced");
        var written = await register.WriteAsync(1, cancellationToken: Token);
        var op = Registers.CompareOp(register.Name, register.Durability, written.Version, register.Bytes(3), null);

        await Registers.SendAsync(op with { ExpectedValue = register.Bytes(2) }, null, Token);

        Assert.Equal(1, (await register.ReadAsync(cancellationToken: Token)).Value);
    }

    [Fact]
    public async Task Update_CanceledWhileItWaits_HasNoEffect()
    {
        var register = Registers.Get<int>("combined/canceled");
        using var cancel = new CancellationTokenSource();
        Task? waiting = null;

        await Task.Run(async () => await register.UpdateAsync(AddOneWhileAnotherWaits, Token), Token);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting!);
        Assert.Equal(2, (await register.UpdateAsync(now => now.Value + 1, Token)).Value);

        int AddOneWhileAnotherWaits(RegisterValue<int> now)
        {
            waiting ??= register.UpdateAsync(_ => 100, cancel.Token).AsTask();
            cancel.Cancel();
            return now.Value + 1;
        }
    }
}
