using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>The settings shared by all rounds of a prediction to a file.</summary>
/// <param name="View">The rows, and the features of a trained model.</param>
/// <param name="Kept">The columns to copy.</param>
/// <param name="Format">How the output is written.</param>
/// <param name="Classes">The names of the classes.</param>
internal sealed record PredictionPlan(TableView View, NamedColumn[] Kept, TableFormat Format, string[] Classes) : IKept
{
    /// <summary>The model, unless it is published.</summary>
    public Predictor? Model { get; init; }

    /// <summary>The version that each silo loads by itself.</summary>
    public PublishedFile? Published { get; init; }

    /// <summary>The inputs of a model that ONNX Runtime runs.</summary>
    public OnnxInputs? Inputs { get; init; }

    /// <summary>The columns of a model that was trained here.</summary>
    public FeatureNames Names { get; init; } = new([], []);

    public bool EscapeFormulas { get; init; }
}

/// <summary>A <see cref="ModelUpload"/> that can be packed.</summary>
internal sealed record PublishedFile(Guid Id, int Pieces, long Bytes, string[] Columns, string[] Classes)
{
    public ServedModel Load(TrainingMemory memory) => ((LoadedModels)memory.Local(typeof(LoadedModels)))
        .Get(memory.Services.Models, new ModelUpload(Id, Pieces, Bytes, new OnnxOptions { Columns = Columns, Classes = Classes }));
}

/// <summary>Makes the output of some slices.</summary>
internal sealed record PredictFileWork(PredictionPlan Plan, TableSlice[] Slices) : Work
{
    public const string Prediction = "prediction";

    private const int FeaturesPerBatch = 1 << 22;

    public override Partial? Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var (slice, selected) = (Slices[unit], memory.Rows(Plan.View));
        var view = Plan.View with { Source = slice.Narrow(Plan.View.Source) };
        var rows = slice.Part.RowsAmong(selected);
        if (rows.Length == 0)
            return null;

        var kept = Array.ConvertAll(slice.Read(view.Source, Plan.Kept), column => selected is null ? column : column.Take(rows));
        var served = Plan.Published?.Load(memory);
        var added = served is not null && view.Source.Media is { } folder ? PredictFiles(served, folder, slice, rows) : null;
        var columns = added is null ? view.Source.Load(0) : [];
        view = view.WithTextsOf(0);
        added ??= Plan.Inputs?.Predict(served!, slice, view.Source, columns, rows, cancellationToken)
            ?? PredictInBatches(view, Plan.Model ?? PredictorOf(served!), columns, rows, cancellationToken);

        // SQL engines ignore the case of names.
        if (Plan.Kept.IntersectBy(added.Select(column => column.Field.Name), column => column.Name, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault() is { } taken)
        {
            throw new TableException($"The table has a column '{taken.Name}', and the output adds one. Leave it out (--keep, --drop).");
        }
        var piece = TableOutput.Encode(Plan.Format, [.. kept, .. added], Plan.EscapeFormulas);
        return new PredictedSlices([new PredictedSlice(unit, piece, [.. UnknownValues.Find(view, columns, rows, Plan.Names)])]);
    }

    private static Cells[] PredictFiles(ServedModel model, MediaFolder folder, TableSlice slice, int[] rows)
    {
        var files = folder.FilesOf(slice.Part.Range);
        var made = model.Predict(Array.ConvertAll(rows, row => folder.Decode(files[row])), folder.Format);
        return [.. OnnxInputs.Outputs(model.Description, [.. made])];
    }

    private static Predictor PredictorOf(ServedModel served) => served is ServedTrainedModel { NeedsRuntime: false } trained
        ? trained.Stored.Model
        : throw new TableException("Only some silos have the model's network. Register it on all silos.");

    // A row group can have a million rows, and a category column a thousand features.
    private Cells[] PredictInBatches(TableView view, Predictor model, double[][] columns, int[] rows, CancellationToken cancellationToken)
    {
        var dense = view.Features with { Reducers = [], Texts = view.Features.Texts is { IsSparse: false } texts ? texts : null };
        Cells[]? all = null;
        foreach (var batch in rows.Chunk(Math.Max(1, FeaturesPerBatch / Math.Max(1, dense.Width))))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var made = Predict(view, model, columns, batch.Length == view.Source.Rows ? null : batch);
            foreach (var (column, more) in all?.Zip(made) ?? [])
                column.Add(more);
            all ??= made;
        }
        return all!;
    }

    private Cells[] Predict(TableView view, Predictor model, double[][] columns, int[]? selected)
    {
        try
        {
            var (values, scores) = model.PredictWithScores(view.Make(0, columns, selected), Plan.Classes.Length);
            if (Plan.Classes.Length == 0)
                return scores is null ? [Cells.Of(Prediction, values)] : [.. model.Outputs.Zip(scores, Cells.Of)];
            return
            [
                Cells.Of(Prediction, values.Select(value => Plan.Classes[(int)value])),
                .. Plan.Classes.Zip(scores ?? [], (name, probabilities) => Cells.Of($"probability_{name}", probabilities)),
            ];
        }
        catch (InvalidCellException e)
        {
            throw view.Explain(e, selected);
        }
    }
}

internal sealed record PredictedSlice(int Unit, OutputPiece Piece, List<UnknownValues> Unknown);

internal sealed record PredictedSlices(List<PredictedSlice> Slices) : Partial
{
    public override Partial Merge(Partial other) => new PredictedSlices([.. Slices, .. ((PredictedSlices)other).Slices]);
}
