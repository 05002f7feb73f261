using Cluster.Locks.Local;
using Medallion.Threading;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Cluster.Locks.FileSystem;

/// <summary>
/// Provides locks in a folder, for processes that share only a file system. A lock's state is the name of a file. The process that wins the
/// rename gets the lock, and the same rename durably increases the fencing token. See docs/coordination/lock-providers.md for the
/// requirements on network file systems.
/// </summary>
/// <remarks>
/// <para>A name's tokens increase across all process and machine crashes, as long as the folder is kept and the file system retains flushed
/// data. While clocks drift by less than 1%, <see cref="IFencedLockHandle.IsHeld"/> is true for at most one holder.</para>
/// <para>Callers within a process are served in order, but there is no order among processes. A killed holder's lock is free immediately
/// for processes on the same machine and in the same container, and after the lease for all others.</para>
/// </remarks>
public sealed class FileSystemLocks : IFencedLockProvider
{
    private readonly LocalTurns _turns = new();
    private readonly long _began;

    /// <summary>Initializes a provider of locks in a folder. The folder is created when the first lock is requested.</summary>
    /// <param name="folder">
    /// The folder for the lock files. Store nothing else in it, and delete nothing from it while issued tokens may still matter.
    /// </param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="time">The clock. Defaults to the system clock.</param>
    /// <param name="logger">The logger for leases that cannot be renewed.</param>
    /// <exception cref="OptionsValidationException">An option is out of range.</exception>
    public FileSystemLocks(
        string folder, FileSystemLocksOptions? options = null, TimeProvider? time = null, ILogger<FileSystemLocks>? logger = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(folder);
        Options = options ?? new FileSystemLocksOptions();
        if (new AnnotationValidator<FileSystemLocksOptions>().Validate(null, Options) is { Failed: true } wrong)
            throw new OptionsValidationException(nameof(FileSystemLocksOptions), typeof(FileSystemLocksOptions), wrong.Failures);
        Folder = Path.GetFullPath(folder);
        Time = LeaseClock.For(time ?? TimeProvider.System);
        Logger = logger ?? NullLogger<FileSystemLocks>.Instance;
        _began = Time.GetTimestamp();
    }

    /// <summary>Gets the full path of the folder.</summary>
    public string Folder { get; }

    internal FileSystemLocksOptions Options { get; }

    internal TimeProvider Time { get; }

    internal ILogger Logger { get; }

    /// <summary>This process's monotonic clock.</summary>
    internal TimeSpan Now => Time.GetElapsedTime(_began);

    /// <inheritdoc/>
    public IFencedLock CreateLock(string name) => new FileLock(this, name, _turns);

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);
}
