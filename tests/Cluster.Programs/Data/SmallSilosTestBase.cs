using Cluster.Locks;
using Cluster.Streams;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Data;

/// <summary>Silos with the heap that a container of 1 GiB gives them. All must survive, and a client's locks and writes too.</summary>
[Collection(nameof(SmallSilosTestBase))]
public abstract class SmallSilosTestBase : IAsyncDisposable
{
    private readonly CancellationTokenSource _done = new();
    private readonly List<LockHandle> _held = [];
    private Task _writing = Task.CompletedTask;

    protected static CancellationToken Ended => TestContext.Current.CancellationToken;

    private protected SiloProcesses Silos { get; private set; } = null!;

    protected ClusterClient Client { get; private set; } = null!;

    /// <summary>Text that no silo may log.</summary>
    protected virtual string[] NeverLogged => [];

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await using var silos = Silos;
        using var done = _done;
        await done.CancelAsync();
        await _writing;
        Assert.All(_held, held => Assert.True(held.IsHeld));
        Assert.All(silos?.Silos ?? [], silo => Assert.False(silo.HasExited));
        Assert.DoesNotContain(NeverLogged, IsLogged);
    }

    /// <summary>Waits until a stream stops running, and returns why it did.</summary>
    protected static async Task<string?> ProblemAsync(StreamJob stream)
    {
        while (await stream.GetStatusAsync(Ended) is { State: StreamState.Running })
            await Task.Delay(250, Ended);

        return (await stream.GetStatusAsync(Ended)).Problem;
    }

    protected bool IsLogged(string text) =>
        Silos is not null && Silos.Silos.Any(silo => silo.Output.Contains(text, StringComparison.Ordinal));

    protected async Task StartSilosAsync(Dictionary<string, string> settings)
    {
        settings["DOTNET_GCHeapHardLimit"] = "30000000";
        Silos = await SiloProcesses.StartShippedAsync(Ended, settings);
        Client = await Silos.ConnectAsync(Ended);
        for (var number = 0; number < 6; number++)
            _held.Add(await Client.Locks.AcquireAsync($"held/{number}", Ended));

        _writing = WriteAsync();
    }

    private async Task WriteAsync()
    {
        var slowest = TimeSpan.Zero;
        for (var number = 0; !_done.IsCancellationRequested; number++)
        {
            var began = TimeProvider.System.GetTimestamp();
            await Client.Registers.Get<int>($"written/{number % 20}").WriteAsync(number, cancellationToken: Ended);
            slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, TimeProvider.System.GetElapsedTime(began).Ticks));
            await Task.Delay(100, Ended);
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"The slowest write took {slowest.TotalMilliseconds:N0} ms.");
    }
}
