namespace Cluster.Cli.Sql;

/// <summary>The file that keeps the queries of the prompt between its runs. They may have secrets, so only its owner can read it.</summary>
internal static class SqlHistory
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates the file unless it is there, and returns its path; null, with a note, where there can be none.</summary>
    public static string? Prepare(Terminal terminal)
    {
        if (terminal.UserFolder.Length == 0)
        {
            return null;
        }

        var path = Path.Combine(terminal.UserFolder, "cluster", "sql-history");
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            var options =
                new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.ReadWrite };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = OwnerOnly;
            }

            using (new FileStream(path, options))
            {
                if (!OperatingSystem.IsWindows())
                {
                    File.SetUnixFileMode(path, OwnerOnly);
                }
            }

            return path;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            terminal.Error.WriteLine($"Cannot save the query history: {e.Message}");
            return null;
        }
    }
}
