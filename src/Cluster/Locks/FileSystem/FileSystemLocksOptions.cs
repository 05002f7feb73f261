using System.ComponentModel.DataAnnotations;

namespace Cluster.Locks.FileSystem;

/// <summary>Options for <see cref="FileSystemLocks"/>.</summary>
public sealed class FileSystemLocksOptions
{
    private const string OutOfRange = nameof(FileSystemLocks) + ": {0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets the lease duration. The holder renews three times per lease. Processes that share a folder may use different durations.
    /// The range is 500 ms to 1 hour; the default is 10 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.5", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets how often a waiter checks whether the lock is free. A longer interval puts less load on a network file system. The
    /// range is 5 ms to 1 minute; the default is 50 ms.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.005", "00:01:00", ErrorMessage = OutOfRange)]
    public TimeSpan LookEvery { get; set; } = TimeSpan.FromMilliseconds(50);
}
