using System.Diagnostics;

namespace Cluster.Cli.Locks;

/// <summary>Finds a command as the shells of Windows do. Process.Start finds only .exe files, and many commands are batch files.</summary>
internal static class WindowsCommand
{
    private static readonly string[] BatchEndings = [".bat", ".cmd"];
    private static readonly string[] Endings = [".com", ".exe", .. BatchEndings];

    /// <exception cref="CommandFailedException">A batch file would not get an argument as it is (exit code 126).</exception>
    public static ProcessStartInfo Of(IReadOnlyList<string> command, string folder)
    {
        string[] folders = Path.GetFileName(command[0]) == command[0]
            ? (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            : [folder];
        var endings = HasEnding(command[0], Endings) ? [""] : Endings;
        var program = folders.SelectMany(place => endings.Select(ending => Path.Combine(place.Trim('"'), command[0] + ending)))
            .FirstOrDefault(File.Exists) ?? command[0];
        if (!HasEnding(program, BatchEndings))
            return new(program, command.Skip(1));

        // cmd.exe runs what follows an & outside of quotes. Within quotes, it still expands variables.
        string[] words = [Path.GetFullPath(program, folder), .. command.Skip(1)];
        return Array.Find(words, word => word.AsSpan().ContainsAny("\"%\r\n")) is { } unsafeWord
            ? throw new CommandFailedException(
                ExitCode.CommandNotRunnable,
                $"{command[0]} is a batch file, and cmd.exe would change {unsafeWord}. Pass text with \" or % in a file or a variable. "
                + "The lock was released.")
            : new(Path.Combine(Environment.SystemDirectory, "cmd.exe"), $"/d /s /c \"{string.Join(' ', words.Select(Quoted))}\"");
    }

    private static bool HasEnding(string file, string[] endings) =>
        endings.Contains(Path.GetExtension(file), StringComparer.OrdinalIgnoreCase);

    /// <summary>A batch file sees the quotes, so plain words get none. A final backslash would escape the closing quote.</summary>
    private static string Quoted(string word) =>
        word.Length > 0 && word.All(letter => char.IsLetterOrDigit(letter) || @"\/:.-_@".Contains(letter))
            ? word
            : $"\"{word}{word[word.TrimEnd('\\').Length..]}\"";
}
