using System.Globalization;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Learning.Serving;

/// <summary>A model that was trained here: rows are objects with its columns by name.</summary>
internal sealed class ServedTrainedModel : ServedModel
{
    private readonly StoredModel _model;
    private readonly ServedModel? _onnx;
    private readonly HashSet<string> _ignored;
    private readonly Dictionary<string, int> _columns = [];
    private readonly CategoryMatch[] _categories;

    /// <param name="model">The model.</param>
    /// <param name="report">Its training report.</param>
    /// <param name="onnx">Runs the model's file, on a silo that lacks its network.</param>
    public ServedTrainedModel(StoredModel model, ModelReport report, ServedModel? onnx = null)
    {
        (_model, _onnx) = (model, onnx);
        _ignored = new([model.Target, report.SampleWeight ?? model.Target, .. report.EmptyColumns], StringComparer.OrdinalIgnoreCase);
        var (numbers, categories) = (model.Names.Numbers, model.Names.Categories);
        string[] names = [.. numbers, .. categories.Select(category => category.Name), .. model.Names.Texts ?? []];
        foreach (var (index, name) in names.Index())
            _columns[name] = index;
        // As in tables, case is ignored unless two names differ only in case.
        foreach (var group in names.Index().GroupBy(column => column.Item, StringComparer.OrdinalIgnoreCase)
            .Where(group => group.Count() == 1))
        {
            _columns.TryAdd(group.Key.ToUpperInvariant(), group.First().Index);
        }
        string[][] known = [.. categories.Select((category, i) =>
            Array.ConvertAll(model.Features.Encoder!.Categories[i], code => category.Categories[(int)code]))];
        _categories = Array.ConvertAll(known, some => new CategoryMatch(some));
        Description = new ModelDescription
        {
            Kind = report.Estimator,
            Inputs =
            [
                .. numbers.Select(name => new ModelInput(name, [])),
                .. categories.Select((category, i) => new ModelInput(category.Name, Array.FindAll(known[i], text => text != ""), true)),
                .. (model.Names.Texts ?? []).Select(name => new ModelInput(name, [], true)),
            ],
            Classes = model.Classes,
            Report = report,
        };
    }

    public override ModelDescription Description { get; }

    public override StoredModel Stored => _model;

    /// <summary>Whether this silo lacks the model's network, and runs its file instead.</summary>
    public bool NeedsRuntime => _onnx is not null;

    /// <summary>The same model for a caller that has checked its dates and converted them to days.</summary>
    public ServedTrainedModel TakingDays() => new(_model with { Names = _model.Names with { Dates = null } }, Description.Report!, _onnx);

    public override IEnumerable<ModelPrediction> Predict(JsonElement[] rows)
    {
        var batch = new Batch(_model.Names, rows.Length);
        for (var row = 0; row < rows.Length; row++)
        {
            if (rows[row].ValueKind != JsonValueKind.Object)
            {
                throw new LearningFailedException(
                    $"Row {row + 1} is not an object with the model's columns by name: "
                    + $"{string.Join(", ", Description.Inputs.Select(input => input.Name))}.");
            }
            foreach (var field in rows[row].EnumerateObject())
            {
                if (!_columns.TryGetValue(field.Name, out var column) && !_columns.TryGetValue(field.Name.ToUpperInvariant(), out column))
                {
                    if (_ignored.Contains(field.Name))
                        continue;
                    throw new LearningFailedException(
                        $"The model has no column '{field.Name}'. "
                        + $"Its columns are {string.Join(", ", Description.Inputs.Select(input => input.Name))}.");
                }
                Set(batch, column, row, field.Name, field.Value);
            }
        }

        return Predict(batch);
    }

    /// <summary>Predicts rows whose values are in the order of the inputs. Common types need no conversion to JSON.</summary>
    public IEnumerable<ModelPrediction> Predict(List<object?[]> rows)
    {
        var (batch, numbers) = (new Batch(_model.Names, rows.Count), _model.Names.Numbers.Length);
        foreach (var (column, input) in Description.Inputs.Index())
        {
            var plain = column < numbers && _model.Names.Dates?.Contains(input.Name) != true ? batch.Columns[column] : null;
            for (var row = 0; row < rows.Count; row++)
            {
                switch (rows[row][column])
                {
                    case double number when plain is not null:
                        plain[row] = number;
                        break;
                    case long number when plain is not null:
                        plain[row] = number;
                        break;
                    case JsonElement json:
                        Set(batch, column, row, input.Name, json);
                        break;
                    case { } other when input.IsText:
                        SetString(batch, column, row, input.Name, Convert.ToString(other, CultureInfo.InvariantCulture)!);
                        break;
                    case { } other:
                        Set(batch, column, row, input.Name, JsonSerializer.SerializeToElement(other));
                        break;
                }
            }
        }

        return Predict(batch);
    }

    private void Set(Batch batch, int column, int row, string name, JsonElement value)
    {
        if (column < _model.Names.Numbers.Length)
            batch.Columns[column][row] = Number(name, value, column);
        else if (column >= batch.Columns.Length)
            SetString(batch, column, row, name, Text(name, value));
        else if (value.ValueKind != JsonValueKind.Null)
            SetString(batch, column, row, name, value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText());
    }

    private void SetString(Batch batch, int column, int row, string name, string text)
    {
        if (column >= batch.Columns.Length)
            batch.Texts[column - batch.Columns.Length][row] = text;
        else if (text.Length > 0)
            batch.Columns[column][row] = Category(name, text, column - _model.Names.Numbers.Length, ref batch.Warnings[row]);
    }

    private IEnumerable<ModelPrediction> Predict(Batch batch)
    {
        var (columns, texts, warnings) = (batch.Columns, batch.Texts, batch.Warnings);
        var rows = Enumerable.Range(0, warnings.Length);
        ThrowIfMissing(columns);
        WarnOfUnknownTexts(texts, warnings);
        WarnOfMarkers(columns, warnings);
        foreach (var (row, column, problem) in SeenValues.Check(_model.Names, columns, rows))
            (warnings[row] ??= []).Add($"Column '{column}' has {problem}");
        try
        {
            var predictions = _onnx?.Predict([.. rows.Select(row => Spell(columns, texts, row))])
                ?? Predict(_model, columns, texts, warnings.Length);
            return predictions.Select((prediction, row) => warnings[row] is { } some ? prediction with { Warnings = some } : prediction);
        }
        catch (InvalidCellException e) when (e.Column is { } feature)
        {
            var name = Description.Inputs[_model.Features.SourceOf(feature)].Name;
            throw new LearningFailedException($"Row {e.Row + 1} has an infinite value in column '{name}'.");
        }
        catch (TableException e)
        {
            throw new LearningFailedException(e.Message);
        }
    }

    public static IEnumerable<ModelPrediction> Predict(StoredModel model, double[][] columns, string[][] texts, int rows)
    {
        var features = model.Features.Make(0, column => columns[column], new double[rows], column => texts[column - columns.Length]);
        var (values, scores) = model.Model.PredictWithScores(features, model.Classes.Length);
        return values.Select((value, row) => new ModelPrediction
        {
            Label = model.Classes.Length > 0 ? model.Classes[(int)value] : null,
            Number = model.Classes.Length > 0 || model.Model is TransformPredictor ? null : value,
            Scores = scores is null ? [] : Array.ConvertAll(scores, column => column[row]),
        });
    }

    // Converts a row to the ONNX file's inputs, with categories spelled as in training. NUL represents an unknown category.
    private JsonElement Spell(double[][] columns, string[][] texts, int row)
    {
        var fields = new Dictionary<string, string?>();
        foreach (var (column, input) in _onnx!.Description.Inputs.Index())
        {
            fields[input.Name] = column >= columns.Length ? texts[column - columns.Length][row] : columns[column][row] switch
            {
                double.NaN => null,
                var number when !input.IsText => number.ToString("r", CultureInfo.InvariantCulture),
                < 0 => "\0",
                var code => _model.Names.Categories[column - _model.Names.Numbers.Length].Categories[(int)code],
            };
        }
        return JsonSerializer.SerializeToElement(fields);
    }

    private double Number(string name, JsonElement value, int column)
    {
        var isDate = false;
        var number = value.ValueKind switch
        {
            JsonValueKind.Null => double.NaN,
            JsonValueKind.Number => value.GetDouble(),
            // Forms and shells pass numbers as strings.
            JsonValueKind.String when value.GetString() is "" => double.NaN,
            JsonValueKind.String when double.TryParse(value.GetString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var x)
                || FeatureText.TryNumber(value.GetString()!, out x, out isDate) => x,
            _ => throw new LearningFailedException(_model.Names.Dates?.Contains(_model.Names.Numbers[column]) == true
                ? $"Column '{name}' holds dates such as 2025-01-31, not {value.GetRawText()}."
                : $"Column '{name}' holds numbers, not {value.GetRawText()}."),
        };
        return !double.IsNaN(number) && _model.Names.DateMismatch(_model.Names.Numbers[column], isDate) is { } mismatch
            ? throw new LearningFailedException(mismatch)
            : number;
    }

    private double Category(string name, string text, int index, ref List<string>? warnings)
    {
        if (_model.Names.Categories[index].Markers?.Contains(text) == true)
            return double.NaN;
        if (_categories[index].IndexOf(text) is var place and >= 0)
            return _model.Features.Encoder!.Categories[index][place];
        var why = _model.Features.Encoder!.WhyUnknown(_model.Names.Categories[index].Categories.Length);
        var unknown = $"'{text}' {why} in column '{name}' during the training.";
        if (_model.Features.Encoder!.IgnoreUnknown)
        {
            (warnings ??= []).Add($"{unknown} The prediction treats it as {_model.Features.Encoder.Unknown}.");
            return -1;
        }

        // Every program may predict, so the message must not list the values of the training table.
        throw new LearningFailedException(
            $"{unknown} Models.DescribeAsync and GET /api/models/NAME list the known values. "
            + "Train with a OneHotEncoder that has IgnoreUnknown set to predict others.");
    }

    private static string Text(string name, JsonElement value) => value.ValueKind is JsonValueKind.Array or JsonValueKind.Object
        ? throw new LearningFailedException($"Column '{name}' takes one string per row, not an array or object.")
        : value.ToString();

    private void WarnOfUnknownTexts(string[][] texts, List<string>?[] warnings)
    {
        foreach (var (column, name) in (_model.Names.Texts ?? []).Index())
        {
            var terms = _model.Features.Texts!.Vocabularies[column].Transform(texts[column]);
            for (var row = 0; row < warnings.Length; row++)
            {
                if (terms.IndicesOf(row).IsEmpty)
                    (warnings[row] ??= []).Add($"Column '{name}' has no term that the model knows. The prediction treats it as empty.");
            }
        }
    }

    private void WarnOfMarkers(double[][] columns, List<string>?[] warnings)
    {
        if (_model.Names.MissingNumbers is not { } markers)
            return;
        foreach (var (name, values) in _model.Names.Numbers.Zip(columns))
        {
            foreach (var (row, value) in values.Index().Where(cell => markers.Contains(cell.Item)))
            {
                (warnings[row] ??= []).Add($"Column '{name}' has {Scores.Text(value)}, which marked missing values in training. "
                    + "The prediction takes it for a number. Leave a missing value out, or pass null.");
            }
        }
    }

    private void ThrowIfMissing(double[][] columns)
    {
        var numbers = _model.Names.Numbers.Length;
        var takesMissing = _model is { Model: BoostingPredictor, Features.Reducers: [] };
        for (var column = !takesMissing ? 0 : _model.Features.OneHot is null ? columns.Length : numbers; column < columns.Length; column++)
        {
            if ((column < numbers
                ? _model.Features.NumberFill?.Values[column]
                : _model.Features.CategoryFill?.Values[column - numbers]) is not (null or double.NaN))
            {
                continue;
            }
            var row = Array.FindIndex(columns[column], double.IsNaN);
            if (row >= 0)
            {
                throw new LearningFailedException(
                    $"Row {row + 1} has no value in column '{Description.Inputs[column].Name}'. "
                    + $"Give one, or train with a SimpleImputer, which fills it.");
            }
        }
    }

    /// <summary>The inputs of some rows. All values are missing at first.</summary>
    private sealed class Batch(FeatureNames names, int rows)
    {
        public double[][] Columns { get; } = Filled(names.Numbers.Length + names.Categories.Length, rows, double.NaN);

        public string[][] Texts { get; } = Filled(names.Texts?.Length ?? 0, rows, "");

        public List<string>?[] Warnings { get; } = new List<string>?[rows];

        private static T[][] Filled<T>(int columns, int rows, T value) =>
            [.. Enumerable.Range(0, columns).Select(_ => Enumerable.Repeat(value, rows).ToArray())];
    }
}
