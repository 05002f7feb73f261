using System.Collections.Concurrent;
using System.Diagnostics;
using Cluster.Faults.Silos;
using Cluster.Registers;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Registers;

/// <summary>Tests prefix watches and leases while silo and lease owner processes are killed.</summary>
[Collection(ThreeSilos.Name)]
public sealed class DiscoveryFaultTests(ThreeSilos silos, ITestOutputHelper output) : IAsyncDisposable
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => silos.LeaveAsync();

    [LongFact]
    public async Task WatchAndLease_WithSilosKilledThatMissWrites_LoseNothing()
    {
        var cluster = await silos.StandAsync();
        var registers = (await cluster.ConnectAsync()).Registers;
        await using var lease = registers.CreateLease();
        await SurelyAsync(() => lease.WriteAsync("found/leased", 0, Token));
        await using var view = new PrefixView((await cluster.ConnectAsync()).Registers, "found/");
        await view.BecomesAsync(new() { ["found/leased"] = 0 });

        var round = 0;
        foreach (var name in FullSize.OneOrAll(ThreeSilos.Names))
        {
            var writing = ChangeAsync(registers, ++round);
            cluster.Node(name).Kill();
            await writing;
            var expected = await ChangeAsync(registers, ++round);
            var acknowledged = Stopwatch.StartNew();
            await view.BecomesAsync(expected);
            output.WriteLine($"kill -9 {name}: last values seen {acknowledged.Elapsed.TotalSeconds:0.00} s after the writer");

            // The silo returns with registers that were deleted meanwhile, and without the new ones.
            var restarted = await cluster.StartAsync(name);
            await using var fresh = new PrefixView(registers, "found/");
            await fresh.BecomesAsync(expected);
            Assert.Equal(expected.Keys.Order(), fresh.FirstListing.Order());
            var listed = await registers.ListAsync("found/", expected.Count, Token);
            Assert.Equal(expected.Keys.Order(), listed.Select(found => found.Name).Order());
            await Eventually.TrueAsync(async () => await restarted.ReadHealthAsync() is { Status: "Healthy" }, $"{name} has caught up");
        }

        lease.ThrowIfLost();
    }

    [LongFact]
    public async Task Register_WhoseOwnerIsKilled_EndsForWatchers()
    {
        var cluster = await silos.StandAsync();
        await using var view = new PrefixView((await cluster.ConnectAsync()).Registers, "owned/");
        string[] hold = [NodeProcess.AssemblyOf("src", "Cluster.Cli"), "register", "hold", "owned/a", "1", "--lease", "4"];
        var start = new ProcessStartInfo("dotnet", hold) { RedirectStandardOutput = true };
        foreach (var (key, value) in cluster.Settings)
            start.Environment[key.Replace(":", "__", StringComparison.Ordinal)] = value;
        using var owner = Process.Start(start)!;
        try
        {
            Assert.StartsWith("Holding owned/a", await owner.StandardOutput.ReadLineAsync(Token), StringComparison.Ordinal);
            await view.BecomesAsync(new() { ["owned/a"] = 1 });
        }
        finally
        {
            owner.Kill();
        }

        var killed = Stopwatch.StartNew();
        await view.BecomesAsync([]);
        output.WriteLine($"A lease of 4 s ended for the watcher {killed.Elapsed.TotalSeconds:0.00} s after kill -9 of its owner");
    }

    [LongestFact]
    public async Task WatchAndLease_WithoutAMajority_SaySo_AndTheWatchGoesOnAfterwards()
    {
        var cluster = await silos.StandAsync();
        var registers = (await cluster.ConnectAsync()).Registers;
        await using var lease = registers.CreateLease(TimeSpan.FromSeconds(5));
        await SurelyAsync(() => lease.WriteAsync("apart/leased", 0, Token));
        await using var view = new PrefixView(registers, "apart/");
        await view.BecomesAsync(new() { ["apart/leased"] = 0 });

        cluster.Node("silo-1").Kill();
        cluster.Node("silo-2").Kill();
        var killed = Stopwatch.StartNew();
        await Eventually.TrueAsync(() => !view.IsListed && lease.Lost.IsCancellationRequested, "watcher and owner know");
        output.WriteLine($"Watcher and owner knew after {killed.Elapsed.TotalSeconds:0.00} s");
        await Assert.ThrowsAsync<QuorumUnreachableException>(
            async () => await registers.WatchPrefixAsync<int>("apart/", cancellationToken: Token).FirstAsync(Token));

        await Task.WhenAll(cluster.StartAsync("silo-1"), cluster.StartAsync("silo-2"));
        await SurelyAsync(() => registers.Get<int>("apart/new").WriteAsync(1, cancellationToken: Token).AsTask());
        await view.BecomesAsync(new() { ["apart/new"] = 1 });
    }

    private static Task SurelyAsync(Func<Task> change) => Eventually.TrueAsync(
        async () =>
        {
            try
            {
                await change();
                return true;
            }
            catch (ClusterException failure) when (failure is QuorumUnreachableException or OutcomeUnknownException)
            {
                return false;
            }
        },
        "the change is made");

    /// <summary>
    /// Deletes a third of the registers and writes the rest. Version checks keep a late retry from undoing a later round.
    /// </summary>
    private static async Task<Dictionary<string, int>> ChangeAsync(ClusterRegisters registers, int round)
    {
        var names = Enumerable.Range(0, 150).ToDictionary(number => $"found/{number}", number => (number + round) % 3 > 0);
        await Task.WhenAll(names.Select(name => SurelyAsync(async () =>
        {
            var register = registers.Get<int>(name.Key);
            if (name.Value)
                await register.UpdateAsync(_ => round, Token);
            for (var now = await register.ReadAsync(cancellationToken: Token); !name.Value && now.Exists;)
                now = (await register.CompareAndDeleteAsync(now.Version, Token)).Current;
        })));
        return new(names.Where(name => name.Value).ToDictionary(name => name.Key, _ => round)) { ["found/leased"] = 0 };
    }
}

/// <summary>A watcher's view of the integer registers under a prefix. Fails on an out-of-order event.</summary>
internal sealed class PrefixView : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, string> _values = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _watching;
    private volatile bool _isListed;
    private string[]? _firstListing;

    public PrefixView(ClusterRegisters registers, string prefix) => _watching = Task.Run(() => WatchAsync(registers, prefix));

    public bool IsListed => _isListed;

    public IReadOnlyList<string> FirstListing => _firstListing ?? [];

    public async Task BecomesAsync(Dictionary<string, int> expected)
    {
        bool IsRight() => _values.Count == expected.Count && expected.All(one => _values.GetValueOrDefault(one.Key) == $"{one.Value}");
        await Eventually.TrueAsync(
            () => Task.FromResult(_watching.IsCompleted || (_isListed && IsRight())),
            () => $"the watcher has the last values; it has {string.Join(", ", _values)}");
        if (_watching.IsCompleted)
            await _watching;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _watching);
        _stop.Dispose();
    }

    private async Task WatchAsync(ClusterRegisters registers, string prefix)
    {
        var versions = new Dictionary<string, RegisterVersion>();
        await foreach (var change in registers.WatchPrefixAsync<AnyValue>(prefix, cancellationToken: _stop.Token))
        {
            if (change.Kind is PrefixEventKind.Listed or PrefixEventKind.Interrupted)
            {
                _firstListing ??= [.. _values.Keys];
                _isListed = change.Kind == PrefixEventKind.Listed;
                continue;
            }

            Assert.True(change.Version > versions.GetValueOrDefault(change.Name), $"{change} is not newer than the event before.");
            versions[change.Name] = change.Version;
            if (change.Kind == PrefixEventKind.Written)
                _values[change.Name] = change.Value!.ToString();
            else
                Assert.True(_values.TryRemove(change.Name, out _), $"{change.Name} was absent already.");
        }
    }
}
