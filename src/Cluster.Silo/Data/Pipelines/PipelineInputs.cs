using Cluster.Data.Pipelines;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Finds out which files a pipeline reads, and which of its sources read each.</summary>
internal static class PipelineInputs
{
    private const int MostSources = 32;

    // Names of operators in plans.
    private const string Text = "text";
    private const string Json = "json";

    /// <summary>The files in the order of their paths, with their formats.</summary>
    /// <exception cref="InputException">An input is missing, unreadable, or no text.</exception>
    public static IReadOnlyList<InputFile> List(
        PipelinePlan plan, Dictionary<int, InputFile[]> tables, int maxLineBytes, StoreInputs stores, CancellationToken cancellationToken)
    {
        var sources = plan.Root.Sources().ToList();
        if (sources.Count > MostSources)
        {
            throw new InputException(
                $"The pipeline reads {sources.Count} times; it may do so at most {MostSources} times. "
                + $"Name several files by one path, as a folder or a glob.");
        }

        var files = new Dictionary<(string Path, string? Sheet), InputFile>();
        for (var source = 0; source < sources.Count; source++)
        {
            var (kind, settings) = sources[source];
            foreach (var listed in tables.GetValueOrDefault(source) ?? Inspect(kind, settings, stores, cancellationToken))
            {
                // A value with a line break must not be cut.
                var isWhole = settings.Csv is { } csv
                    ? csv.HasLineBreaks || CsvBreaks.Shows(listed, maxLineBytes)
                    : kind == Json && listed.Format is not { CanSplit: false } && !JsonLayout.IsLines(listed);
                var file = isWhole ? listed with { Format = (listed.Format ?? TextFormat.Plain) with { CanSplit = false } } : listed;
                var known = files.GetValueOrDefault((file.Path, file.Format?.Sheet));
                if (known is not null && known.IsParquet != file.IsParquet)
                {
                    throw new InputException(
                        $"The input file {file.Path} is read twice, as Parquet and as text. It can be one of them only.");
                }

                if (known is not null && (known.Format ?? TextFormat.Plain).CodePage != (file.Format ?? TextFormat.Plain).CodePage)
                {
                    throw new InputException(
                        $"The input file {file.Path} is read twice, in different encodings. Name the same one in both places.");
                }

                files[(file.Path, file.Format?.Sheet)] = (known is { Format.CanSplit: false } ? known : file) with
                {
                    Sources = (known?.Sources ?? 0) | (1u << source),
                    PartitionValues = file.PartitionValues ?? known?.PartitionValues,
                };
            }
        }

        // Each source must get its files in this order, even if it shares some with another source.
        return [.. files.Values.OrderBy(file => file.Path, StringComparer.Ordinal)];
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
