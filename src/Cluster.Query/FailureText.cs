using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>Rewrites DuckDB's errors for the query's author: gives the cause and location, and drops inapplicable advice.</summary>
internal static partial class FailureText
{
    private const long Mebibyte = 1 << 20;
    private const string ValuesList = "Binder Error: Values list \"";

    public static string Of(string message, WorkerRequest request)
    {
        // DuckDB ends an internal error with its native stack trace, which shows the silo's paths and memory addresses.
        message = message.Split("\n\nStack Trace:\n")[0].Trim();
        if (message.Contains("Failed to bind \"read_csv", StringComparison.Ordinal)
            && message.Contains("must return at least one column", StringComparison.Ordinal))
        {
            return "The columns are unknown, because the first CSV files are empty or have no rows. Remove the empty files, or give the "
                + "columns, as in FROM read_csv('*.csv', auto_detect = false, header = true, columns = {'id': 'BIGINT'}).";
        }

        if (message.Contains("The CSV Reader does not support the encoding", StringComparison.Ordinal))
            return "Here the encoding must be utf-8, utf-16 or latin-1. For another one, give the path as a literal or a parameter.";

        if (CsvLine().Match(message) is { Success: true } line && CsvFile().Match(message) is { Success: true } file)
        {
            var reason = message[(line.Index + line.Length)..].Split("\n\n")[0].Trim();
            return $"{file.Groups[1].Value.Trim()}, line {line.Groups[1].Value}: {reason}\n"
                + "If the column's type was guessed wrongly, give it, as in FROM read_csv('file.csv', types = {'column': 'VARCHAR'}).";
        }

        if (JsonLine().Match(message) is { Success: true } json)
        {
            // DuckDB counts records, not lines, and for malformed ones it counts one too many.
            var record = int.Parse(json.Groups["line"].Value, CultureInfo.InvariantCulture) - (json.Groups["malformed"].Success ? 1 : 0);

            // With error(), a query can make up such a message about any file.
            var path = json.Groups["file"].Value;
            var place = FileGrants.MayRead(request, path) ? JsonPlace(path, record) : $"record {record}";
            return $"{path}, {place}: {json.Groups["reason"].Value.Trim()}";
        }

        if (message.Contains($"\"{PinnedTable.Position}\" must appear in the GROUP BY", StringComparison.Ordinal))
            return "An aggregate function cannot give a row its new value. Put it into a subquery, as in SET a = (SELECT max(a) FROM t).";

        // DuckDB calls any view, macro or subquery a values list, and many files are read through one.
        if (message.StartsWith(ValuesList, StringComparison.Ordinal))
            return $"Binder Error: Table \"{message[ValuesList.Length..]}";

        if (message.StartsWith("Out of Memory Error", StringComparison.Ordinal))
        {
            return $"The query needs more than it may use: "
                + $"{request.MemoryBytes / Mebibyte:N0} MiB of memory and {request.SpillBytes / Mebibyte:N0} MiB on disk. "
                + "Read fewer columns or rows, or raise Cluster:Sql:MemoryBytes or Cluster:Sql:SpillBytes of the silos.";
        }

        if (message.StartsWith("Missing Extension Error", StringComparison.Ordinal))
        {
            return $"{message.Split('\n')[0]}, and silos download no extensions. Copy the data to files that the silos can read: "
                + $"CSV, JSON Lines or Parquet.";
        }

        if (message.Contains("Unknown TimeZone '", StringComparison.Ordinal))
            return $"{message}\nSQL takes the IANA name of a time zone, such as Europe/Berlin for W. Europe Standard Time.";

        if (request.Inputs is null && message.Contains("match the pattern \"store://", StringComparison.Ordinal))
            return $"{message}\n{StoreFiles.NotComputed}";

        return message.Contains("No files found that match", StringComparison.Ordinal) && !Directory.Exists(request.Folder)
            ? $"{message}\nRelative paths start at {request.Folder}, which the silo's machine does not have. Give absolute paths."
            : message;
    }

    /// <summary>Locates a JSON Lines record by line, allowing for blank lines, or by record number in a compressed file.</summary>
    private static string JsonPlace(string file, int record)
    {
        if (TextFormat.CompressionOf(file) != TextContainer.None)
            return $"record {record}";

        var line = 0;
        using var lines = new StreamReader(Disk.OpenRead(file));
        while (lines.ReadLine() is { } text)
        {
            line++;
            if (!string.IsNullOrWhiteSpace(text) && --record == 0)
                break;
        }

        return $"line {line}";
    }

    [GeneratedRegex(
        @"((?<malformed>Malformed JSON)|JSON transform error) in file ""(?<file>.+?)"",( at byte \d+)? in line (?<line>\d+): (?<reason>.*)",
        RegexOptions.Singleline)]
    private static partial Regex JsonLine();

    [GeneratedRegex(@"CSV Error on Line: (\d+)")]
    private static partial Regex CsvLine();

    [GeneratedRegex(@"^\s*file = (.+)$", RegexOptions.Multiline)]
    private static partial Regex CsvFile();
}
