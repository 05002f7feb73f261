using Cluster.Shared;

namespace Cluster.Cli.Backup;

/// <summary>A backup that is read from or written to a pipe. It passes through a private temporary file, where it is verified.</summary>
internal sealed class BackupPipe(Stream pipe, bool isOwned) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cluster-backup-");

    public string File => Path.Combine(_folder.FullName, "piped.backup");

    public static bool IsStandard(string path) => path is "-" or "/dev/stdin" or "/dev/stdout";

    /// <summary>Returns null unless the path names a pipe or a standard stream.</summary>
    public static async Task<BackupPipe?> OpenAsync(Terminal terminal, string path, FileAccess access, CancellationToken cancellationToken)
    {
        if (IsStandard(path))
        {
            return (access == FileAccess.Read ? terminal.IsInputInteractive : terminal.IsOutputInteractive)
                ? throw new CommandFailedException(ExitCode.Usage, "A backup is binary, and this is a terminal. Use a pipe or name a file.")
                : new(access == FileAccess.Read ? Console.OpenStandardInput() : terminal.OpenOutput(), isOwned: false);
        }

        // A pipe has no length, and opening it waits for its other end.
        var file = new FileInfo(path);
        if (!file.Exists || (file.ResolveLinkTarget(returnFinalTarget: true) ?? file) is FileInfo { Exists: true, Length: > 0 })
            return null;

        var stream = await Task.Run(() => new FileStream(path, FileMode.Open, access, FileShare.ReadWrite, bufferSize: 0))
            .WaitAsync(cancellationToken);
        if (!stream.CanSeek)
            return new(stream, isOwned: true);

        await stream.DisposeAsync();
        return null;
    }

    public async Task ReceiveAsync(CancellationToken cancellationToken)
    {
        await using var file = System.IO.File.Create(File);
        await pipe.CopyToAsync(file, cancellationToken).WaitAsync(cancellationToken);
        if (file.Length == 0)
            throw new CommandFailedException(ExitCode.Failed, "The pipe was empty. Check the command that writes to it.");
    }

    public async Task SendAsync(CancellationToken cancellationToken)
    {
        try
        {
            await using var file = System.IO.File.OpenRead(File);

            // An asynchronous write would make standard output non-blocking, also for the processes that share it.
            await Task.Run(() => file.CopyTo(pipe), cancellationToken).WaitAsync(cancellationToken);
        }
        catch (IOException e)
        {
            throw new CommandFailedException(ExitCode.Failed, $"The backup was not written whole: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        Disk.DeleteFolder(_folder.FullName);
        if (isOwned)
            pipe.Dispose();
    }
}
