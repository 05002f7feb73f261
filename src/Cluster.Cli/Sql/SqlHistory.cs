using Cluster.Shared;

namespace Cluster.Cli.Sql;

/// <summary>The prompt's history file. Queries may contain secrets, so only the owner can read it.</summary>
internal static class SqlHistory
{
    /// <summary>Creates the file if needed and returns its path. Prints a note and returns null on failure.</summary>
    public static string? Prepare(Terminal terminal)
    {
        if (terminal.UserFolder.Length == 0)
            return null;

        var path = Path.Combine(terminal.UserFolder, "cluster", "sql-history");
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if (!File.Exists(path))
                Disk.CreatePrivate(path, FileMode.OpenOrCreate).Dispose();
            else if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);

            return path;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            terminal.Error.WriteLine($"Cannot save the query history: {e.Message}");
            return null;
        }
    }
}
