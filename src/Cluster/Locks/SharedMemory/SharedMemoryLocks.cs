using System.Collections.Concurrent;
using Cluster.Locks.Local;
using Medallion.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Locks.SharedMemory;

/// <summary>
/// Provides locks for the processes of one Linux machine, in memory-mapped files. Acquiring a free lock takes one compare-and-swap. A
/// waiter sleeps until the lock is released or the kernel reports that the holder has died.
/// </summary>
/// <remarks>
/// <para>A lock has one holder at a time, regardless of process failures and clocks. The holder keeps the lock until it releases it or
/// dies; a stopped process (SIGSTOP) does not lose it. A dead holder's lock is free immediately.</para>
/// <para>A name's tokens always increase, including across reboots if the folder is on a disk. On an in-memory file system (/dev/shm), they
/// start over after a reboot.</para>
/// <para>Processes are served first come, first served, except for attempts that do not wait and for a waiter that does not take its turn
/// within 100 ms.</para>
/// <para>Network file systems are not supported, because they do not share memory.</para>
/// </remarks>
public sealed class SharedMemoryLocks : IFencedLockProvider, IDisposable
{
    private readonly LocalTurns _turns = new();
    private readonly ConcurrentDictionary<SharedMemoryLockHandle, bool> _held = new();
    private readonly SharedMemorySession _session;
    private volatile bool _isDisposed;

    /// <summary>
    /// Initializes a provider of locks in a folder, and creates the folder if necessary. Processes exclude each other only if they use the
    /// same folder.
    /// </summary>
    /// <param name="folder">
    /// A folder on a local file system. It holds 4 KiB for each name that was ever locked. Delete nothing from it while a process uses it
    /// or while issued tokens may still matter.
    /// </param>
    /// <exception cref="PlatformNotSupportedException">The platform is not 64-bit Linux.</exception>
    /// <exception cref="ArgumentException">
    /// The folder is on a network file system, or on a FUSE file system that is not known to be local.
    /// </exception>
    /// <exception cref="IOException">The folder is not writable, or its file system does not support locks.</exception>
    public SharedMemoryLocks(string folder)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(folder);
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            throw new PlatformNotSupportedException("Locks in shared memory need 64-bit Linux; use FileSystemLocks elsewhere.");
        Folder = Path.GetFullPath(folder);
        Directory.CreateDirectory(Folder);
        if (new DriveInfo(Folder).DriveFormat is var type && SharedFileSystems.Include(type))
        {
            throw new ArgumentException(
                $"{Folder} is on a file system ({type}) that other machines may share, and memory is not shared over it. "
                    + $"Name a folder on a disk of this machine, or use FileSystemLocks.",
                nameof(folder));
        }

        _session = new SharedMemorySession(Folder);
        Pages = new SharedLockPages(Folder, _session);
        Waiters = new SharedLockWaiters(_session, Time);
    }

    /// <summary>Gets the full path of the folder.</summary>
    public string Folder { get; }

    internal TimeProvider Time { get; } = TimeProvider.System;

    internal SharedLockPages Pages { get; }

    internal SharedLockWaiters Waiters { get; }

    /// <inheritdoc/>
    public IFencedLock CreateLock(string name) => new SharedMemoryLock(this, name, _turns);

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);

    /// <summary>
    /// Closes the provider. Locks that are still held are lost, and waiters get an <see cref="ObjectDisposedException"/>.
    /// </summary>
    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        Waiters.Dispose();
        foreach (var held in _held.Keys)
            End(held, lost: true);
        Pages.Dispose();
        _session.Dispose();
    }

    internal SharedMemoryLockHandle Hold(SharedLockPage page, long token, LocalTurn turn)
    {
        var handle = new SharedMemoryLockHandle(this, page, token, turn);
        _held.TryAdd(handle, true);
        if (_isDisposed)
            End(handle, lost: true);
        return handle;
    }

    internal void Release(SharedMemoryLockHandle handle) => End(handle, lost: false);

    private void End(SharedMemoryLockHandle handle, bool lost)
    {
        // A release can race with the provider's disposal. Only one of them proceeds.
        if (!_held.TryRemove(handle, out _))
            return;
        if (lost)
            handle.MarkLost(NullLogger.Instance);
        handle.Page.Lock.Release();
        Waiters.WakeFor(handle.Page.Lock);
        Pages.Close(handle.Page);
    }
}
