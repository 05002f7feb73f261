using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Cluster.Learning.Running;
using Cluster.Learning.Serving;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;

namespace Cluster.Learning.Onnx;

/// <summary>
/// A model exported by another tool. A row is an object with a property per input, or an array of numbers if there is only one input.
/// </summary>
internal sealed class ServedOnnxModel : ServedModel
{
    private static readonly TensorElementType[] InputTypes =
    [
        TensorElementType.Float, TensorElementType.Double, TensorElementType.Float16, TensorElementType.Int64, TensorElementType.Int32,
        TensorElementType.Bool, TensorElementType.String,
    ];

    private readonly InferenceSession _session;
    private readonly OnnxOptions _options;
    private readonly bool _takesManyRows;

    /// <summary>The number of rows that the model needs in each run, if its export has fixed one; otherwise 1.</summary>
    private readonly int _batch;

    /// <summary>The label of each named class; null if the model does not list its labels.</summary>
    private readonly long[]? _labels;

    public ServedOnnxModel(InferenceSession session, byte[] file, OnnxOptions options)
    {
        (_session, _options) = (session, options);
        _labels = options.Classes.Count > 0 ? FindLabels(file) : null;
        var inputs = session.InputMetadata;
        if (inputs.FirstOrDefault(input => !input.Value.IsTensor).Key is { } other)
            throw new LearningFailedException($"The model's input '{other}' is not a tensor, and cannot be given as a row.");
        if (inputs.FirstOrDefault(input => !InputTypes.Contains(input.Value.ElementDataType)) is { Value: not null } odd)
        {
            throw new LearningFailedException($"The model's input '{odd.Key}' has numbers of type {odd.Value.ElementDataType}, which rows "
                + "cannot have. Export it with an input of type Float, and cast that in the model.");
        }
        _takesManyRows = inputs.All(input => input.Value.Dimensions is [< 0, ..]);
        _batch = inputs.Values.Any(input => CountOf(input) == options.Columns.Count) ? 1 : BatchOf(session);
        if (options.Columns.Count > 0 && inputs.Count > 1)
        {
            throw new LearningFailedException(
                $"The model has {inputs.Count} inputs with names of their own: {Names}. Give no names of columns.");
        }
        if (options.Columns.Count > 0 && CountOf(inputs.First().Value) / _batch is { } count && count != options.Columns.Count)
        {
            throw new LearningFailedException(
                $"The model takes {count} numbers in each row, and there are {options.Columns.Count} names of columns.");
        }
        Description = new ModelDescription
        {
            Kind = session.ModelMetadata.ProducerName is { Length: > 0 } program ? program : "ONNX",
            Inputs = options.Columns.Count > 0
                ? [.. options.Columns.Select(name => new ModelInput(name, []))]
                : [.. inputs.Select(input =>
                    new ModelInput(input.Key, [], input.Value.ElementDataType == TensorElementType.String, CountOf(input.Value) / _batch))],
            Classes = options.Classes,
        };
    }

    public override ModelDescription Description { get; }

    private string Names => string.Join(", ", _session.InputMetadata.Keys);

    public override IEnumerable<ModelPrediction> Predict(JsonElement[] rows)
    {
        // A caller may also pass the values of a whole batch as one row.
        var isWhole = _batch == 1 || rows.Length == 0
            || _session.InputMetadata.All(input => Values(rows[0], 0, input.Key).Count == CountOf(input.Value));
        return Predict(rows, isWhole ? 1 : _batch, some => [.. _session.InputMetadata
            .Select(input => Tensor(input.Key, input.Value, [.. some.Select((row, number) => Values(row, number, input.Key))]))]);
    }

    public override IEnumerable<ModelPrediction> Predict(float[][] rows, MediaFormat format) =>
        _session.InputMetadata.ToList() is [var (name, input)]
            ? Predict(rows, 1, some => [MediaTensor.Of(name, input, some, format)])
            : throw new LearningFailedException($"The model has the inputs {Names}. A folder needs a model with one input.");

    private ModelPrediction[] Predict<T>(T[] rows, int batch, Func<T[], NamedOnnxValue[]> inputs)
    {
        try
        {
            if (_takesManyRows && rows.Length > 0)
                return Run(inputs(rows), rows.Length);
            T[] padded = [.. rows, .. Enumerable.Range(0, (batch - rows.Length % batch) % batch).Select(_ => rows[^1])];
            return [.. padded.Chunk(batch).SelectMany(some => Run(inputs(some), batch)).Take(rows.Length)];
        }
        catch (OnnxRuntimeException e)
        {
            throw new LearningFailedException($"The model failed on these rows: {e.Message}");
        }
    }

    // The first dimension counts rows if all inputs have further ones, and all inputs and outputs agree on it.
    private static int BatchOf(InferenceSession session)
    {
        var size = session.InputMetadata.Values.FirstOrDefault()?.Dimensions.FirstOrDefault() ?? 1;
        var isShared = session.InputMetadata.Values
            .All(input => input.Dimensions is [var first, _, ..] && first == size && CountOf(input) > 0)
            && session.OutputMetadata.Values.All(output => !output.IsTensor || output.Dimensions.FirstOrDefault() == size);
        return isShared ? Math.Max(1, size) : 1;
    }

    // The number of values per row, or per batch of a fixed size; null if the model does not specify it.
    private static int? CountOf(NodeMetadata input) =>
        input.Dimensions.Skip(input.Dimensions is [< 0, ..] ? 1 : 0).Aggregate((int?)1, (count, size) => size < 0 ? null : count * size);

    private long[]? FindLabels(byte[] file)
    {
        var output = _session.OutputMetadata.FirstOrDefault(
            one => one.Value is { IsTensor: true, ElementDataType: TensorElementType.Int64 });
        if (output.Key is null || OnnxLabels.Of(file, output.Key) is not { } labels)
            return null;
        var count = _options.Classes.Count;
        if (labels.Length == count)
            return labels;

        // The counts of names and labels differ. If the labels can be indexes, map each name to the label that equals its index.
        return labels.All(label => label >= 0 && label < Math.Max(count, labels.Length))
            ? [.. Enumerable.Range(0, count).Select(place => (long)place)]
            : throw new LearningFailedException(
                $"The model has {labels.Length} classes, from {labels.Min()} to {labels.Max()}, and there are {count} names. Name all.");
    }

    private ModelPrediction[] Run(NamedOnnxValue[] inputs, int rows)
    {
        using var results = _session.Run(inputs);
        var (labels, numbers, scores, names) = ((string[]?)null, (long[]?)null, (double[][]?)null, _options.Classes);
        foreach (var result in results)
        {
            if (result.ValueType == OnnxValueType.ONNX_TYPE_SEQUENCE)
            {
                // Models from scikit-learn's converter return a dictionary of class scores for each row.
                var maps = result.AsEnumerable<DisposableNamedOnnxValue>().Select(Map).ToArray();
                scores ??= [.. maps.Select(map => map.Select(entry => entry.Score).ToArray())];
                if (names.Count == 0)
                    names = [.. maps[0].Select(entry => entry.Class)];
                continue;
            }

            switch (result.ElementType)
            {
                case TensorElementType.String:
                    labels ??= [.. result.AsTensor<string>()];
                    break;
                case TensorElementType.Int64 when labels is null:
                    numbers ??= [.. result.AsTensor<long>()];
                    break;
                case TensorElementType.Float:
                    scores ??= Chunk([.. result.AsTensor<float>().Select(value => (double)value)], rows);
                    break;
                case TensorElementType.Float16:
                    scores ??= Chunk([.. result.AsTensor<Float16>().Select(value => (double)value.ToFloat())], rows);
                    break;
                case TensorElementType.Double:
                    scores ??= Chunk([.. result.AsTensor<double>()], rows);
                    break;
            }
        }

        if (scores is not null && scores.Any(score => score.Any(double.IsNaN)))
            throw new LearningFailedException("The model gives NaN: a row lacks a value that it does not fill, or its weights hold NaN.");
        if (numbers is not null)
            labels = [.. numbers.Select(Name)];
        if (labels is null && scores is null)
            throw new LearningFailedException("The model gives neither numbers nor strings.");
        if (labels?.Length != rows)
            labels = null;
        return [.. Enumerable.Range(0, rows).Select(row => Predicted(labels?[row], scores?[row] ?? []))];

        string Name(long label, int row)
        {
            var place = _labels is not null ? Array.IndexOf(_labels, label)
                : scores?.Length == numbers!.Length && scores[row] is { Length: > 1 } score && score.Length == _options.Classes.Count
                    ? Array.IndexOf(score, score.Max())
                : label;
            return place >= 0 && place < _options.Classes.Count
                ? _options.Classes[(int)place]
                : label.ToString(CultureInfo.InvariantCulture);
        }

        ModelPrediction Predicted(string? label, double[] score)
        {
            var scoresClasses = names.Count > 1 && names.Count == score.Length;
            var isNumber = label is null && score.Length == 1;
            return new()
            {
                Label = label ?? (scoresClasses ? names[Array.IndexOf(score, score.Max())] : null),
                Number = isNumber ? score[0] : null,
                Scores = isNumber ? [] : score,
            };
        }
    }

    private static double[][] Chunk(double[] values, int rows) =>
        values.Length % rows == 0 ? [.. values.Chunk(Math.Max(1, values.Length / rows))]
            : throw new LearningFailedException($"The model gives {values.Length} numbers for {rows} rows.");

    private static (string Class, double Score)[] Map(DisposableNamedOnnxValue map)
    {
        using (map)
        {
            return map.Value is IDictionary<string, float> texts ? [.. texts.Select(entry => (entry.Key, (double)entry.Value))]
                : [.. map.AsDictionary<long, float>()
                    .Select(entry => (entry.Key.ToString(CultureInfo.InvariantCulture), (double)entry.Value))];
        }
    }

    // A row's flattened values for one input.
    private List<JsonElement> Values(JsonElement row, int number, string input)
    {
        var values = new List<JsonElement>();
        if (row.ValueKind != JsonValueKind.Object)
        {
            if (_session.InputMetadata.Count > 1)
                throw new LearningFailedException($"Row {number + 1} is not an object with the model's inputs by name: {Names}.");
            Flatten(row, values);
            return values;
        }

        string[] wanted = _options.Columns.Count > 0 ? [.. _options.Columns] : [.. _session.InputMetadata.Keys];
        if (row.EnumerateObject()
            .FirstOrDefault(field => !wanted.Contains(field.Name)) is { Value.ValueKind: not JsonValueKind.Undefined } unknown)
        {
            throw new LearningFailedException($"The model has no column '{unknown.Name}'. Its columns are {string.Join(", ", wanted)}.");
        }
        foreach (var name in _options.Columns.Count > 0 ? wanted : [input])
        {
            Flatten(
                row.TryGetProperty(name, out var value) ? value : throw new LearningFailedException($"Row {number + 1} has no '{name}'."),
                values);
        }
        return values;
    }

    private static void Flatten(JsonElement value, List<JsonElement> values)
    {
        if (value.ValueKind != JsonValueKind.Array)
        {
            values.Add(value);
            return;
        }
        foreach (var item in value.EnumerateArray())
            Flatten(item, values);
    }

    private NamedOnnxValue Tensor(string name, NodeMetadata input, List<JsonElement>[] rows)
    {
        var count = CountOf(input) / (_takesManyRows ? 1 : rows.Length) ?? rows[0].Count;
        if (Array.FindIndex(rows, row => row.Count != count) is var odd and >= 0)
            throw new LearningFailedException($"Row {odd + 1} has {rows[odd].Count} values for '{name}'; the model takes {count}.");
        // A single dynamic dimension is inferred from the others.
        var known = input.Dimensions.Skip(_takesManyRows ? 1 : 0).Where(size => size >= 0).Aggregate(1, (product, size) => product * size);
        int DynamicSize(int place) => place == 0 && _takesManyRows ? rows.Length : count / Math.Max(1, known);
        int[] shape = [.. input.Dimensions.Select((size, place) => size >= 0 ? size : DynamicSize(place))];
        return input.ElementDataType switch
        {
            TensorElementType.Float => Create(value => (float)Number(name, value)),
            TensorElementType.Double => Create(value => Number(name, value)),
            TensorElementType.Float16 => Create(value => ToHalf(name, value)),
            TensorElementType.Int64 => Create(value => Integer<long>(name, value)),
            TensorElementType.Int32 => Create(value => Integer<int>(name, value)),
            TensorElementType.Bool => Create(value => bool.TryParse(value.ToString(), out var boolean) ? boolean : Boolean(name, value)),
            _ => Create(value => value.ValueKind switch
            {
                JsonValueKind.String => value.GetString()!,
                JsonValueKind.Null => "",
                _ => value.GetRawText(),
            }),
        };

        NamedOnnxValue Create<T>(Func<JsonElement, T> read) =>
            NamedOnnxValue.CreateFromTensor(name, new DenseTensor<T>(rows.SelectMany(row => row).Select(read).ToArray(), shape));
    }

    // Does not parse through double, which has only 53 bits of precision. IDs and hashes need 64.
    private static T Integer<T>(string name, JsonElement value)
        where T : IBinaryInteger<T>, IMinMaxValue<T> =>
        T.TryParse(value.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var integer)
            ? integer
            : throw new LearningFailedException(
                $"'{name}' takes integers from {T.MinValue} to {T.MaxValue}, not {value.GetRawText()}.");

    private static Float16 ToHalf(string name, JsonElement value) => (Half)Number(name, value) is var half && !Half.IsInfinity(half)
        ? new Float16(BitConverter.HalfToUInt16Bits(half))
        : throw new LearningFailedException($"'{name}' takes 16-bit numbers from -65,504 to 65,504, not {value.GetRawText()}.");

    private static bool Boolean(string name, JsonElement value) => Number(name, value) is var number and not double.NaN
        ? number != 0
        : throw new LearningFailedException($"'{name}' takes true or false, and {value.GetRawText()} is neither.");

    private static double Number(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Number => value.GetDouble(),
        JsonValueKind.Null => double.NaN,
        JsonValueKind.String when double.TryParse(value.GetString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            => number,
        _ => throw new LearningFailedException($"'{name}' takes numbers, not {value.GetRawText()}."),
    };
}
