using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Learning.Serving;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Feeds the columns of a table to a model that ONNX Runtime runs.</summary>
/// <param name="Columns">The columns, with the names of the model's inputs.</param>
/// <param name="AreTexts">Which of them the model takes as strings.</param>
/// <param name="IsPositional">Whether the model takes all columns as one input without names.</param>
internal sealed record OnnxInputs(NamedColumn[] Columns, bool[] AreTexts, bool IsPositional)
{
    private const int RowsPerBatch = 256;

    /// <summary>Finds the model's inputs by name. A single input without such a column takes all <paramref name="others"/>.</summary>
    /// <exception cref="TableException">The table does not fit the model.</exception>
    public static OnnxInputs Find(ModelDescription model, bool hasNames, TableSource source, NamedColumn[] others)
    {
        var inputs = !hasNames && model.Inputs is [var only] && (only.Numbers > 1 || source.IndexOf(only.Name) < 0)
            ? new OnnxInputs(others, [.. others.Select(_ => only.IsText)], IsPositional: true)
            : new OnnxInputs([.. model.Inputs.Select(Named)], [.. model.Inputs.Select(input => input.IsText)], IsPositional: false);
        if (inputs.IsPositional && model.Inputs[0].Numbers is { } count && count != others.Length)
        {
            throw new TableException(
                $"The model takes {count} values without names, and the table has {others.Length} columns for them. Name all other "
                + "columns with --keep or --drop, or publish the model with the names of its columns (OnnxOptions.Columns, --column).");
        }

        foreach (var column in inputs.Columns.Where((_, i) => !inputs.AreTexts[i]).Select(column => source.Columns[column.Index]))
        {
            if (column is { Kind: SourceColumnKind.Text } or { Refusal: not null })
                throw new TableException($"The model takes numbers from column '{column.Name}'. {column.Refusal ?? "It holds strings."}");
        }
        return inputs;

        NamedColumn Named(ModelInput input) => source.IndexOf(input.Name) is >= 0 and var index
            ? new NamedColumn(index, input.Name)
            : throw new TableException($"The model needs a column '{input.Name}', which the table does not have.");
    }

    /// <summary>The columns that the output adds for some rows of a slice.</summary>
    public Cells[] Predict(
        ServedModel model, TableSlice slice, TableSource source, double[][] numbers, int[] rows, CancellationToken cancellationToken)
    {
        model = (model as ServedTrainedModel)?.TakingDays() ?? model;
        var (cells, made) = (new Lazy<Cells[]>(() => slice.Read(source, Columns)), new List<ModelPrediction>());
        var markers = Array.ConvertAll(Columns, column => NamesOf(column).MissingAmong(source.Columns[column.Index]));
        foreach (var batch in rows.Chunk(RowsPerBatch))
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var json = JsonDocument.Parse(ToJson(batch, WriteValue));
            made.AddRange(model.PredictOrBlame([.. json.RootElement.EnumerateArray()], (row, e) =>
                new TableException($"The model rejects {source.PlaceOf(batch[row])}: {e.Message}", e)));
        }
        return [.. Outputs(model.Description, made)];

        void WriteValue(Utf8JsonWriter json, int place, int row)
        {
            var index = Columns[place].Index;
            var isNumber = !AreTexts[place] && source.Columns[index].Kind == SourceColumnKind.Number;
            if (isNumber && Math.Abs(numbers[index][row]) < 1L << 53)
            {
                json.WriteNumberValue(numbers[index][row]);
            }
            else if (IsMissing(place, row) || markers[place].Any(marker => marker == cells.Value[place].Text(row)))
            {
                json.WriteNullValue();
            }
            else if (!AreTexts[place] && model is ServedTrainedModel && source.Columns[index].Categories is [_, ..] categories
                && FeatureText.TryNumber(categories[(int)numbers[index][row]], out var days, out var isDate) && isDate)
            {
                json.WriteNumberValue(days);
            }
            // A double has lost the last digits of a long integer.
            else if (cells.Value[place].Text(row) is var text
                && (!isNumber || long.TryParse(text, CultureInfo.InvariantCulture, out _)))
            {
                json.WriteStringValue(text);
            }
            else
            {
                json.WriteStringValue(Scores.Text(numbers[index][row]));
            }
        }

        bool IsMissing(int place, int row) => numbers[Columns[place].Index] is [_, ..] values
            ? double.IsNaN(values[row])
            : cells.Value[place].Text(row) is not { } text
                || (source.Files[slice.Part.File] is CsvTableFile && source.Settings.IsMissingCategory(Encoding.UTF8.GetBytes(text)));

        // A model from another tool names no categories.
        CategoryNames NamesOf(NamedColumn column) =>
            model.Stored?.Names.Categories.FirstOrDefault(known => known.Name == column.Name) ?? new(column.Name, []);
    }

    public static IEnumerable<Cells> Outputs(ModelDescription model, List<ModelPrediction> made)
    {
        var first = made[0];
        if (made.Exists(one => one.Scores.Count != first.Scores.Count))
            throw new TableException("The model gives a different number of values for some rows, which one table cannot hold.");
        if (first.Label is not null)
            yield return Cells.Of(PredictFileWork.Prediction, made.Select(one => one.Label));
        else if (first.Number is not null)
            yield return Cells.Of(PredictFileWork.Prediction, made.Select(one => one.Number!.Value));
        else if (first.Scores.Count == 0)
            throw new TableException("The model gives several labels for a row, which the output cannot hold.");

        // A model from another tool does not declare whether its scores are probabilities.
        var prefix = model.Report is null ? "score" : "probability";
        foreach (var place in Enumerable.Range(0, first.Scores.Count))
        {
            var name = model.Classes.Count == first.Scores.Count ? $"{prefix}_{model.Classes[place]}" : $"output_{place}";
            yield return Cells.Of(name, made.Select(one => one.Scores[place]));
        }
    }

    private ReadOnlyMemory<byte> ToJson(int[] rows, Action<Utf8JsonWriter, int, int> writeValue)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes);
        Action start = IsPositional ? json.WriteStartArray : json.WriteStartObject;
        Action end = IsPositional ? json.WriteEndArray : json.WriteEndObject;
        json.WriteStartArray();
        foreach (var row in rows)
        {
            start();
            for (var place = 0; place < Columns.Length; place++)
            {
                if (!IsPositional)
                    json.WritePropertyName(Columns[place].Name);
                writeValue(json, place, row);
            }
            end();
        }
        json.WriteEndArray();
        json.Flush();
        return bytes.WrittenMemory;
    }
}
