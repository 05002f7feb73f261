using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Planning;

/// <summary>Collects warnings about a successful job's result.</summary>
internal sealed partial class JobTracker
{
    private const int MaxWarnings = 20;

    /// <summary>A file gets a warning if more than one tenth of it is garbled.</summary>
    private const int GarbledShare = 10;

    /// <summary>Returns a warning for each file with substantial encoding errors, followed by the tasks' warnings.</summary>
    public IReadOnlyList<string> Warnings()
    {
        var garbled = _maps.SelectMany(map => map.Garbled ?? [])
            .GroupBy(text => text.Path, text => text.Bytes, StringComparer.Ordinal)
            .ToDictionary(bytes => bytes.Key, bytes => bytes.Sum(), StringComparer.Ordinal);
        var warnings = _plan.Files.Select(file => WarningOf(file, garbled.GetValueOrDefault(file.Path))).OfType<string>()
            .Concat(_plan.Tables?.Warnings ?? [])
            .Concat(_maps.Concat(_reduces).SelectMany(task => task.Warnings ?? []).DistinctBy(text => text.Split(JobModels.Example)[0]))
            .ToArray();
        var more = warnings.Length - MaxWarnings;
        return more <= 0
            ? warnings
            : warnings.Take(MaxWarnings).Append($"There are warnings for {more:N0} more {(more == 1 ? "file" : "files")}.").ToArray();
    }

    private static string? WarningOf(InputFile file, long garbledBytes)
    {
        var format = file.Format ?? TextFormat.Plain;
        if (format.LooksUtf8)
        {
            return $"The input file {file.Path} looks like UTF-8, but was read as {format.Name}, the encoding that was named. "
                + $"Read it in a job without that name.";
        }

        return garbledBytes * GarbledShare > file.Length
            ? $"The input file {file.Path} is not valid {format.Name}, so words in it are garbled. "
                + $"Name the encoding that it was saved in, such as windows-1252 or gbk."
            : null;
    }
}
