namespace Cluster.Cli;

/// <summary>Reads an option value that is either literal text or <c>@FILE</c>.</summary>
internal static class TextOrFile
{
    /// <exception cref="CommandFailedException">The file cannot be read (exit code 2).</exception>
    public static async Task<string> ReadAsync(string option, string text, Terminal terminal, CancellationToken cancellationToken)
    {
        if (!text.StartsWith('@'))
            return text;

        var path = terminal.FullPath(text[1..]);
        try
        {
            return await File.ReadAllTextAsync(path, cancellationToken);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(
                ExitCode.Usage, $"{option} {text} cannot be read: {(File.Exists(path) ? e.Message : $"there is no file {path}.")}", e);
        }
    }
}
