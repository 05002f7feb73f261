using Cluster.Data.Pipelines;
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
                var known = files.GetValueOrDefault((file.Path, file.Format?.Sheet));
                if (known is not null && known.IsParquet != file.IsParquet)
                {
                    throw new InputException(
                        $"The input file {file.Path} is read twice, as Parquet and as text. It can be one of them only.");
                }

                if (known is not null && CodePageOf(known) != CodePageOf(file))
                {
                    throw new InputException(
                        $"The input file {file.Path} is read twice, in different encodings. Name the same one in both places.");
                }

                files[(file.Path, file.Format?.Sheet)] = (known is { Format.CanSplit: false } ? known : file) with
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

    private static int CodePageOf(InputFile file) => (file.Format ?? TextFormat.Plain).CodePage;

    /// <summary>Keeps a file from being split if a value in it has a line break.</summary>
    private static InputFile KeepWhole(InputFile file, string kind, SourceSettings settings, int maxLineBytes)
    {
        var isWhole = settings.Csv is { } csv
            ? csv.HasLineBreaks || CsvBreaks.Shows(file, maxLineBytes)
            : kind == Json && file.Format is not { CanSplit: false } && !JsonLayout.IsLines(file);
        return isWhole ? file with { Format = (file.Format ?? TextFormat.Plain) with { CanSplit = false } } : file;
    }

    private static IReadOnlyList<InputFile> Inspect(
        string kind, SourceSettings settings, StoreInputs stores, CancellationToken cancellationToken)
    {
        var all = kind == Text
            ? InputListing.List([settings.Path], stores, cancellationToken)
            : InputListing.ListTable([settings.Path], stores, cancellationToken);
        return settings.IsParquet ? ParquetFiles.Inspect(all, settings.Path)
            : settings.Csv is not null ? TextInspection.InspectTable(all, settings.Encoding, settings.Csv.Sheet, cancellationToken)
            : TextInspection.Inspect(all, settings.Encoding, cancellationToken);
    }
}
