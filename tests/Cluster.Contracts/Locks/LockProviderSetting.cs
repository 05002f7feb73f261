using Cluster.Locks;

namespace Cluster.Contracts.Locks;

/// <summary>A class fixture with the infrastructure that a provider needs: a folder, a server or a cluster.</summary>
public abstract class LockProviderSetting : IAsyncLifetime
{
    /// <summary>Why the tests cannot run here; null when they can.</summary>
    public string? WhyNot { get; protected set; }

    /// <summary>Whether a paused process eventually loses its lock.</summary>
    public abstract bool HasLease { get; }

    protected TemporaryFolder Folder { get; } = new();

    /// <summary>The command-line arguments that, with the environment, connect a child process to the provider.</summary>
    protected abstract IReadOnlyList<string> Arguments { get; }

    protected virtual IReadOnlyDictionary<string, string?> Environment { get; } = new Dictionary<string, string?>();

    /// <summary>Opens an independent provider, as another process would. Uses the system clock unless one is given.</summary>
    public abstract ValueTask<IFencedLockProvider> OpenAsync(TimeProvider? time = null);

    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual ValueTask DisposeAsync()
    {
        Folder.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    public string File(string name) => Folder.File(name);

    /// <summary>Starts a process that runs commands on one lock. It uses a short lease if the provider allows that.</summary>
    internal async Task<LockProcess> HoldAsync(string name)
    {
        var process = LockProcess.Start(Environment, ["hold", "--name", name, "--lease", "00:00:02", .. Arguments]);
        await process.ExpectAsync("ready");
        return process;
    }

    /// <summary>Starts a process that acquires and uses locks until it is killed.</summary>
    internal LockProcess Load(params string[] arguments) => LockProcess.Start(Environment, ["locks", .. arguments, .. Arguments]);
}
