using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Stops a command that writes too much to a folder.</summary>
/// <param name="folder">The folder, with its subfolders.</param>
/// <param name="maxSize">How much its files may take.</param>
/// <param name="period">How often they are measured.</param>
/// <param name="refusal">The error for the user.</param>
internal sealed class FolderLimit(string folder, long maxSize, TimeSpan period, string refusal)
{
    private volatile bool _isCancelled;

    /// <summary>How much a file counts. The default is its bytes.</summary>
    public Func<FileInfo, long> SizeOf { get; init; } = file => file.Length;

    /// <exception cref="QueryException">The files exceed the limit.</exception>
    public T Run<T>(DuckDBCommand command, Func<T> write)
    {
        var watch = new Timer(_ => CancelWhenExceeded(command), null, period, period);
        try
        {
            var result = write();
            return IsExceeded() ? throw new QueryException(refusal) : result;
        }
        catch (Exception failure) when (_isCancelled && failure is OperationCanceledException or DuckDBException)
        {
            throw new QueryException(refusal);
        }
        finally
        {
            // Also waits for a check that runs: the files are about to go to the silo.
            watch.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    private void CancelWhenExceeded(DuckDBCommand command)
    {
        if (IsExceeded())
        {
            _isCancelled = true;
            command.Cancel();
        }
    }

    /// <summary>DuckDB removes its own files at any moment, so only those count that still exist.</summary>
    private bool IsExceeded()
    {
        try
        {
            return new DirectoryInfo(folder) is { Exists: true } files
                && files.EnumerateFiles("*", SearchOption.AllDirectories).Where(file => file.Exists).Sum(SizeOf) > maxSize;
        }
        catch (DirectoryNotFoundException)
        {
            // The folder was removed just now. On the timer's thread the exception would end the worker.
            return false;
        }
    }
}
