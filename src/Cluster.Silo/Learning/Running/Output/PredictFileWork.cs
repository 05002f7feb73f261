using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>What all rounds of a prediction to a file have in common.</summary>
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

    public override Partial? Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var (slice, selected) = (Slices[unit], memory.Rows(Plan.View));
        var view = Plan.View with { Source = slice.Narrow(Plan.View.Source) };
        var rows = Enumerable.Range(0, slice.Part.Range.Rows)
            .Where(row => selected is null || Array.BinarySearch(selected, (int)slice.Part.FirstRow + row) >= 0).ToArray();
        if (rows.Length == 0)
            return null;

        var kept = Array.ConvertAll(slice.Read(view.Source, Plan.Kept), column => selected is null ? column : column.Take(rows));
        var (columns, served) = (view.Source.Load(0), Plan.Published?.Load(memory));
        var added = Plan.Inputs?.Predict(served!, slice, view.Source, columns, rows, cancellationToken)
            ?? Predict(view, Plan.Model ?? PredictorOf(served!), columns, selected);
        var unknown = view.Features.Categories.Select((_, i) => FindUnknown(view, i, columns, rows)).OfType<UnknownValues>().ToList();

        // SQL engines ignore the case of names.
        if (Plan.Kept.IntersectBy(added.Select(column => column.Field.Name), column => column.Name, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault() is { } taken)
            throw new TableException($"The table has a column '{taken.Name}', and the output adds one. Leave it out (--keep, --drop).");
        return new PredictedSlices([new PredictedSlice(unit, TableOutput.Encode(Plan.Format, [.. kept, .. added]), unknown)]);
    }

    private static Predictor PredictorOf(ServedModel served) => served is ServedTrainedModel { NeedsRuntime: false } trained
        ? trained.Stored.Model
        : throw new TableException("Only some silos have the model's network. Register it on all silos.");

    private static UnknownValues? FindUnknown(TableView view, int place, double[][] columns, int[] rows)
    {
        var (category, known) = (view.Features.Categories[place], view.Features.Encoder!.Categories[place].ToHashSet());
        var (column, values) = (view.Source.Columns[category.Index], columns[category.Index]);
        var codes = category.Read(values);
        var found = Array.FindAll(rows, row => codes.Length > 0 && !double.IsNaN(codes[row]) && !known.Contains(codes[row]));
        if (found.Length == 0)
            return null;
        var example = column.Kind == SourceColumnKind.Number ? Scores.Text(values[found[0]]) : column.Categories[(int)values[found[0]]];
        return new UnknownValues(column.Name, found.Length, example);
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

/// <summary>How many values of a column are categories that did not occur in training.</summary>
internal sealed record UnknownValues(string Column, long Rows, string Example);

internal sealed record PredictedSlice(int Unit, OutputPiece Piece, List<UnknownValues> Unknown);

internal sealed record PredictedSlices(List<PredictedSlice> Slices) : Partial
{
    public override Partial Merge(Partial other) => new PredictedSlices([.. Slices, .. ((PredictedSlices)other).Slices]);
}
