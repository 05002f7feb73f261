using System.Globalization;

namespace Cluster.Silo.Storage.Log;

/// <summary>
/// A log's position when it was opened, stored in the name of an empty file until the owner has acted on it. Without the file, a second
/// start would find the tail already truncated, or the log grown past the position that identifies it as an old copy.
/// </summary>
/// <param name="Last">The last record that the log had.</param>
/// <param name="IsCut">Whether a batch after that record was cut off.</param>
internal readonly record struct LogStart(long Last, bool IsCut)
{
    private const string Suffix = ".started";
    private const string CutSuffix = ".cut" + Suffix;

    private string Name => Last.ToString("x16", CultureInfo.InvariantCulture) + (IsCut ? CutSuffix : Suffix);

    /// <summary>Records this start durably, merged with the earlier ones that were not forgotten, and returns the result.</summary>
    public LogStart Note(ILogDirectory directory)
    {
        var noted = Noted(directory);
        var all = new LogStart(noted.Append(this).Min(start => start.Last), IsCut || noted.Exists(start => start.IsCut));
        if (!noted.Contains(all))
        {
            using var file = directory.Create(all.Name);
            file.Sync();
        }

        directory.Sync();
        return all;
    }

    /// <summary>Deletes the records of all starts, durably.</summary>
    public static void Forget(ILogDirectory directory)
    {
        foreach (var start in Noted(directory))
            directory.Delete(start.Name);
        directory.Sync();
    }

    private static List<LogStart> Noted(ILogDirectory directory) => [.. directory.List().Select(Parse).OfType<LogStart>()];

    private static LogStart? Parse(string name) =>
        (LogFileNames.Parse(name, Suffix) ?? LogFileNames.Parse(name, CutSuffix)) is { } last
            ? new LogStart(last, name.EndsWith(CutSuffix, StringComparison.Ordinal))
            : null;
}
