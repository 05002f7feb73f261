using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Finds out which files a pipeline reads, and which of its sources read each.</summary>
internal static class PipelineInputs
{
    private const int MaxSources = 32;

    // Names of operators in plans.
    private const string Text = "text";
    private const string Json = "json";

    /// <summary>The files in the order of their paths, with their formats.</summary>
    /// <exception cref="InputException">An input is missing, unreadable, or not text.</exception>
    public static IReadOnlyList<InputFile> List(
        PipelinePlan plan, Dictionary<int, InputFile[]> tables, int maxLineBytes, StoreInputs stores, CancellationToken cancellationToken)
    {
        var sources = plan.Root.Sources().ToList();
        if (sources.Count > MaxSources)
        {
            throw new InputException(
                $"The pipeline reads {sources.Count} times; it may do so at most {MaxSources} times. "
                + $"Name several files by one path, as a folder or a glob.");
        }

        var files = new Dictionary<(string Path, string? Sheet), InputFile>();
        for (var source = 0; source < sources.Count; source++)
        {
            var (kind, settings) = sources[source];
            var listed = tables.GetValueOrDefault(source) ?? Inspect(kind, settings, stores, cancellationToken);
            foreach (var file in StoreInputs.InspectAll(listed, one => KeepWhole(one, kind, settings, maxLineBytes), cancellationToken))
            {
                var known = files.GetValueOrDefault((file.Path, file.Format.Sheet));
                if (known is not null && known.IsParquet != file.IsParquet)
                {
                    throw new InputException(
                        $"The input file {file.Path} is read twice, as Parquet and as text. It can be one of them only.");
                }

                if (known is not null && (known.Format.CodePage, known.Format.IsLossy) != (file.Format.CodePage, file.Format.IsLossy))
                {
                    throw new InputException(
                        $"The input file {file.Path} is read twice, in different encodings. Name the same one in both places.");
                }

                files[(file.Path, file.Format.Sheet)] = (known is { Format.CanSplit: false } ? known : file) with
                {
                    Sources = (known?.Sources ?? 0) | (1u << source),
                    PartitionValues = file.PartitionValues ?? known?.PartitionValues,
                    Deletions = known?.Deletions?.Concat(file.Deletions?.AsEnumerable() ?? []).ToDictionary() ?? file.Deletions,
                };
            }
        }

        // Each source must get its files in this order, even if it shares some with another source.
        return [.. files.Values.OrderBy(file => file.Path, StringComparer.Ordinal)];
    }

    /// <summary>Keeps a file from being split if a value in it has a line break.</summary>
    private static InputFile KeepWhole(InputFile file, string kind, SourceSettings settings, int maxLineBytes)
    {
        var isWhole = InputFile.Guard(file.Path, () => settings.Csv is { } csv
            ? CsvSplitting.NeedsOneTask(file, csv, maxLineBytes)
            : kind == Json && file.Format.CanSplit && !JsonLayout.IsLines(file));
        return isWhole ? file with { Format = file.Format with { CanSplit = false } } : file;
    }

    private static IReadOnlyList<InputFile> Inspect(
        string kind, SourceSettings settings, StoreInputs stores, CancellationToken cancellationToken)
    {
        var all = kind == Text
            ? InputListing.List([settings.Path], stores, cancellationToken)
            : InputListing.ListTable([settings.Path], stores, cancellationToken);
        var workbooks = settings.Csv is { } csv ? new SheetChoice(csv.Sheet) : null;
        return settings.IsParquet
            ? ParquetFiles.Inspect(all, settings.Path)
            : StoreInputs.InspectAll(all, file => file.Inspect(settings.Encoding, workbooks), cancellationToken);
    }
}
