using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;
using Cluster.Learning.Training;
using Cluster.Silo.Stores.Results;

namespace Cluster.Learning.Running;

/// <summary>Drives a prediction to a file. In each round the silos predict the next slices, and the driver writes them in order.</summary>
internal sealed class FilePrediction(Learner learner, TrainingWorkers workers, PredictFileTask task, CancellationToken cancellationToken)
{
    private const int SlicesPerCore = 4;
    private const long CellsPerSilo = 2_000_000;
    private const int TextPerRound = 8 << 20;

    private readonly LearningServices _services = learner.Services;
    private readonly List<string> _warnings = [];
    private List<UnknownValues> _unknown = [];

    public async Task<PredictFileResult> RunAsync()
    {
        var format = TableOutput.FormatOf(task.Output);
        var path = (await _services.Outputs.CheckAsync(task.Output, cancellationToken))!;
        var table = await learner.OpenAsync(workers, task.Rows);
        var served = task.Version is { } version ? await _services.Models.LoadAsync(version.File) : null;
        var stored = served is null
            ? await Task.Run(() => ModelFile.Open(task.Model, _services.Networks).Model, cancellationToken)
            : (served as ServedTrainedModel)?.Stored;
        table = await ManyCategories.ReadAsync(learner, workers, table, stored?.Names.Categories.Select(column => column.Name) ?? []);
        var plan = await Task.Run(() => Plan(table, served, stored, format), cancellationToken);

        await using var file = await Task.Run(() => Create(path, table.Source), cancellationToken);
        var output = new TableOutput(format, file, task.EscapeFormulas);
        using var slices = TableSlice.Of(table.Source, _services.Options.BlockBytes).GetEnumerator();
        var width = table.Source.Columns.Length + plan.Classes.Length;
        while (await Task.Run(() => NextRound(slices, width), cancellationToken) is [var first, ..] round)
        {
            learner.BeginRound($"{first.Part.FirstRow * 10 / table.Source.Rows * 10}% predicted");
            var done = await workers.ComputeAsync(
                new PredictFileWork(plan, round), [.. Enumerable.Range(0, round.Length)], round.Length, cancellationToken);
            await Task.Run(() => Append(output, ((PredictedSlices?)done)?.Slices ?? []), cancellationToken);
        }

        await Task.Run(output.Commit, cancellationToken);
        _warnings.AddRange(_unknown.Select(values => values.ToWarning(output.Rows)));
        if (output.Formulas > 0)
        {
            _warnings.Add($"A spreadsheet may run {output.Formulas:N0} of the output's cells as formulas. "
                + "PredictionOptions.EscapeFormulas (--spreadsheet) keeps them as text.");
        }
        return new PredictFileResult(new PredictionFile(path, output.Rows, output.Names, task.Version?.Number, _warnings));
    }

    public static string RealName(string path) => StorePaths.IsStorePath(path) ? path : RealPath.Of(Path.GetFullPath(path));

    private ResultFile Create(string path, TableSource source)
    {
        if (source.Files.Select(file => RealName(file.File.Path)).Contains(RealName(path)))
            throw new TableException($"The output {path} is among the inputs. Give it another name or another folder.");
        // A previous driver may have left a temporary file.
        if (!StorePaths.IsStorePath(path))
            LocalResultFile.DeleteTemporaries(path, $"{task.Id:N}");
        return ResultFile.Create(path, $"{task.Id:N}", Random.Shared.NextInt64(), _services.Stores.Stores, cancellationToken);
    }

    private PredictionPlan Plan(OpenTable table, ServedModel? served, StoredModel? stored, TableFormat format)
    {
        var source = table.Source;
        if (source.Media?.Format is { } media && task.Keep?.Contains(media.Column) == true)
            throw new TableException($"Column '{media.Column}' cannot be copied to the output. Keep 'file' instead.");
        if (source.Media is not null && served is { Description.Report: null })
            _warnings.Add($"The model does not say how its input is prepared. It was given {source.Media.Format.Describe()}.");
        var all = source.Columns.Take(source.Media?.FirstValue ?? int.MaxValue)
            .Select((column, index) => new NamedColumn(index, column.Name))
            .Where(column => !table.Dropped.Contains(column.Name)).ToArray();
        var file = task.Version?.File;
        var view = learner.View(table, stored?.FeaturesOf(source) ?? new Preparation([], []), null);
        var plan = new PredictionPlan(view, Kept(all, format), format, stored?.Classes ?? [])
        {
            EscapeFormulas = task.EscapeFormulas,
            Names = stored?.Names ?? new([], []),
            Model = file is null ? stored!.Model : null,
            Published = file is null ? null : new(file.Id, file.Pieces, file.Bytes, [.. file.Options.Columns], [.. file.Options.Classes]),
            Inputs = source.Media is not null || served is null or ServedTrainedModel { NeedsRuntime: false } ? null : OnnxInputs.Find(
                served.Description,
                hasNames: stored is not null || file!.Options.Columns.Count > 0,
                source,
                Array.FindAll(all, column =>
                    task.Keep?.Contains(column.Name) != true && source.Columns[column.Index].Kind != SourceColumnKind.RowNames)),
        };
        _warnings.AddRange(WarningsOf(plan, isForeign: stored is null));
        return plan;
    }

    private NamedColumn[] Kept(NamedColumn[] all, TableFormat format)
    {
        var kept = task.Keep?.SelectMany(name => all.Where(column => column.Name == name)).ToArray() ?? all;
        if (format != TableFormat.Parquet)
            return kept;
        kept = Array.ConvertAll(kept, column => column.Name.Length == 0 ? column with { Name = "__index_level_0__" } : column);
        return kept.CountBy(column => column.Name).FirstOrDefault(name => name.Value > 1).Key is { } twice
            ? throw new TableException($"The table has several columns named '{twice}', and Parquet allows one. Write the output as CSV.")
            : kept;
    }

    private static IEnumerable<string> WarningsOf(PredictionPlan plan, bool isForeign)
    {
        var (source, features) = (plan.View.Source, plan.View.Features);
        if (plan.Inputs is { IsPositional: true })
        {
            yield return "The model has no names for its inputs. It was given these columns, in this order: "
                + $"{string.Join(", ", plan.Inputs.Columns.Select(column => column.Name))}.";
        }
        var used = plan.Inputs?.Columns.Select(column => column.Index) ?? features.UsedColumns();
        foreach (var column in used.Distinct().Select(index => source.Columns[index]))
        {
            if (column.Kind == SourceColumnKind.Empty)
                yield return UnknownValues.EmptyColumn(column);
            else if (isForeign && column.IsDate)
                yield return $"Column '{column.Name}' holds dates. The model receives them as days since 1970-01-01.";
            else if (plan.Inputs is not null && column is { Kind: SourceColumnKind.Number, IsDate: false, Warning: { } warning })
                yield return warning;
            else if (isForeign && column.Kind != SourceColumnKind.Number && HasMarkers(column))
                yield return MarkerWarnings.OfForeignInput(column);
        }

        static bool HasMarkers(SourceColumn column) => column.HasUndeclaredNone || column.Marked > 0;
    }

    // Every silo gets some slices, and the driver holds the output of one round.
    private TableSlice[] NextRound(IEnumerator<TableSlice> slices, int width)
    {
        var (round, cells, text, silos) = (new List<TableSlice>(), 0L, 0L, Math.Max(1, _services.Hosts.Active.Count));
        while (round.Count < silos * Environment.ProcessorCount * SlicesPerCore && (round.Count < silos || cells < silos * CellsPerSilo)
            && text < TextPerRound && slices.MoveNext())
        {
            round.Add(slices.Current);
            cells += (long)slices.Current.Part.Range.Rows * width;
            text += slices.Current.Text?.Length ?? 0;
        }
        return [.. round];
    }

    private void Append(TableOutput output, List<PredictedSlice> slices)
    {
        foreach (var slice in slices.OrderBy(slice => slice.Unit))
        {
            output.Append(slice.Piece);
            _unknown = UnknownValues.Sum(_unknown.Concat(slice.Unknown));
        }
    }
}
