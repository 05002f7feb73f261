using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>A table as a training sees it: some of its rows, prepared features and the target.</summary>
/// <param name="Number">Identifies this view of the training in the silos' caches.</param>
/// <param name="Source">The table.</param>
/// <param name="Selections">The row selections, applied in order.</param>
/// <param name="Features">How features are made.</param>
/// <param name="Target">The column to predict; null where none is needed.</param>
internal sealed record TableView(int Number, TableSource Source, RowPart[] Selections, Preparation Features, TargetColumn? Target)
{
    private const string FillThem = "Fill missing values: put a SimpleImputer into the pipeline.";

    /// <summary>The row weights; null if the rows are unweighted.</summary>
    public RowWeights? Weights { get; init; }

    /// <summary>The text columns of one part, for a caller that needs them repeatedly; otherwise null.</summary>
    public Dictionary<int, string[]>? LoadedTexts { get; init; }

    /// <summary>The view with <see cref="LoadedTexts"/>, for use on that part only.</summary>
    public TableView WithTextsOf(int part) =>
        this with { LoadedTexts = Features.Texts?.Columns.Distinct().ToDictionary(i => i, i => Source.LoadTexts(part, i)) };

    /// <summary>Makes the features of a part's rows.</summary>
    /// <param name="part">The number of the part.</param>
    /// <param name="columns">All columns of the part.</param>
    /// <param name="selected">The numbers of the view's rows in ascending order; null for all rows of the table.</param>
    public FeatureBlock Make(int part, double[][] columns, int[]? selected)
    {
        var place = Source.Parts[part];
        try
        {
            if (selected is null)
                return Make(place.FirstRow, columns, place.Range.Rows, null, part);
            var (from, to) = (IndexOf(selected, place.FirstRow), IndexOf(selected, place.FirstRow + place.Range.Rows));
            return Make(from, columns, to - from, Array.ConvertAll(selected[from..to], row => (int)(row - place.FirstRow)), part);
        }
        catch (InvalidCellException e)
        {
            throw Explain(e, selected);
        }
        catch (UnknownCategoryException e)
        {
            var (index, row) = (Features.Categories[e.Column].Index, selected is null ? e.Row : selected[e.Row]);
            var (column, code) = (Source.Columns[index], columns[index].Length == 0 ? double.NaN : columns[index][row - place.FirstRow]);
            var value = double.IsNaN(code) || column.Kind == SourceColumnKind.Number ? Scores.Text(code) : column.Categories[(int)code];
            throw new TableException(
                double.IsNaN(code)
                    ? $"Column '{column.Name}' has no value in {Source.PlaceOf(row)}. {FillThem}"
                    : $"Column '{column.Name}' has '{value}' in {Source.PlaceOf(row)}, which did not occur in training. "
                        + "Set IgnoreUnknown of the OneHotEncoder to encode it as zeros.",
                e);
        }
    }

    /// <summary>The parts that hold the view's rows from <paramref name="first"/> to <paramref name="last"/>.</summary>
    public IEnumerable<int> PartsOf(long first, long last, int[]? selected)
    {
        var (from, to) = (Source.PartOf(selected?[first] ?? first), Source.PartOf(selected?[last] ?? last));
        return Enumerable.Range(from, to - from + 1);
    }

    /// <summary>An error with the name of the column and the line of the file.</summary>
    /// <param name="invalid">The invalid cell that training found.</param>
    /// <param name="selected">As for <see cref="Make(int, double[][], int[])"/>.</param>
    public TableException Explain(InvalidCellException invalid, int[]? selected)
    {
        var column = invalid.Column is { } feature ? Features.SourceOf(feature) : Target!.Index;
        var place = Source.PlaceOf(selected is null ? invalid.Row : selected[invalid.Row]);
        var remedy = invalid.Column is null || !invalid.IsMissing ? "Remove such rows." : FillThem;
        return new TableException(
            $"Column '{Source.Columns[column].Name}' has {(invalid.IsMissing ? "no value" : "an infinite value")} in {place}. {remedy}",
            invalid);
    }

    private FeatureBlock Make(long firstRow, double[][] columns, int count, int[]? rows, int part)
    {
        var target = Target is { } wanted ? Array.ConvertAll(Take(wanted.Index), wanted.Read) : new double[count];
        return Features.Make(firstRow, Take, target, TextsOf(part, rows)) with { Weights = Weights?.Read(Take, target) };

        double[] Take(int column) => columns[column].Length == 0 ? [.. Enumerable.Repeat(double.NaN, count)]
            : rows is null ? columns[column]
            : Array.ConvertAll(rows, row => columns[column][row]);
    }

    private Func<int, string[]> TextsOf(int part, int[]? rows) => column =>
    {
        var texts = LoadedTexts?[column] ?? Source.LoadTexts(part, column);
        return rows is null ? texts : Array.ConvertAll(rows, row => texts[row]);
    };

    // The index of a row in the list, or its insertion point.
    private static int IndexOf(int[] sorted, long row)
    {
        if (row > int.MaxValue)
            return sorted.Length;
        var index = Array.BinarySearch(sorted, (int)row);
        return index < 0 ? ~index : index;
    }
}

/// <summary>A row selection: one side of a train-test split, all rows except some, or an explicit list.</summary>
/// <param name="RandomState">The seed of the split.</param>
/// <param name="TestSize">The size of the test set.</param>
/// <param name="IsTest">Whether this is the test set.</param>
/// <param name="IsInOrder">Whether the test set is the last rows instead of a random sample.</param>
/// <param name="Without">The rows to exclude, ascending, or null.</param>
/// <param name="Places">The indexes to keep among the rows selected so far, or null.</param>
internal sealed record RowPart(uint RandomState, double TestSize, bool IsTest, bool IsInOrder, int[]? Without = null, int[]? Places = null)
    : IKept
{
    /// <summary>The numbers of the selected rows, in the order in which scikit-learn has them; null if there are no selections.</summary>
    public static int[]? Select(long rows, RowPart[] selections)
    {
        if (selections.Length == 0)
            return null;
        if (rows > Array.MaxLength)
            throw new TableException($"The table has {rows:N0} rows; up to {Array.MaxLength:N0} can be divided at random.");
        var selected = Enumerable.Range(0, (int)rows).ToArray();
        foreach (var part in selections)
        {
            if (part.Without is { } without)
            {
                selected = Array.FindAll(selected, row => Array.BinarySearch(without, row) < 0);
                if (selected.Length == 0)
                    throw new TableException("No row has a value in the column.");
                continue;
            }

            if (part.Places is { } places)
            {
                selected = Array.ConvertAll(places, place => selected[place]);
                continue;
            }

            var split = Splits.TrainTest(selected.Length, part.IsInOrder ? null : part.RandomState, part.TestSize);
            selected = Array.ConvertAll(part.IsTest ? split.Test : split.Train, row => selected[row]);
        }
        return selected;
    }
}

/// <summary>How the target is read.</summary>
/// <param name="Index">The index of its column.</param>
/// <param name="Classes">The numeric value of each class; null for a regression and for string classes.</param>
/// <param name="Codes">Maps each category of the column to its class or number; null if no mapping is needed.</param>
/// <param name="Others">The class for values that were not seen in training.</param>
internal sealed record TargetColumn(int Index, double[]? Classes, double[]? Codes, double Others)
{
    /// <summary>The target as models predict it: a number, or the number of a class.</summary>
    public double Read(double value) =>
        double.IsNaN(value) ? value
        : Classes is not null ? Array.IndexOf(Classes, value) is var place and >= 0 ? place : Others
        : Codes is not null ? Codes[(int)value]
        : value;
}

/// <summary>A column of categories.</summary>
/// <param name="Index">Its index in the table.</param>
/// <param name="Codes">Maps each of the table's categories to the model's; null if they are the same.</param>
/// <param name="Numbers">The numeric value of each of the model's categories, if the table's column is numeric.</param>
internal sealed record CategoryColumn(int Index, double[]? Codes = null, double[]? Numbers = null)
{
    public double[] Read(double[] values)
    {
        if (Codes is null && Numbers is null)
            return values;
        var places = Numbers?.Index().DistinctBy(known => known.Item).ToDictionary(known => known.Item, known => known.Index);
        return Array.ConvertAll(values, value => double.IsNaN(value) ? value : Codes?[(int)value] ?? places!.GetValueOrDefault(value, -1));
    }
}

/// <summary>How the features of a model are made from columns: numbers first, then categories.</summary>
/// <param name="Numbers">The indexes of the number columns.</param>
/// <param name="Categories">The category columns.</param>
internal sealed record Preparation(int[] Numbers, CategoryColumn[] Categories)
{
    /// <summary>For each number column that this table reads as categorical, the numeric value of each category.</summary>
    public double[]?[]? NumberCodes { get; init; }

    /// <summary>The parts of dates. They are the last of <see cref="Numbers"/>, which repeats the column for each of them.</summary>
    public DateFeature[] Dates { get; init; } = [];

    /// <summary>Fills missing numbers. A column that is not filled has NaN for its value.</summary>
    public FittedImputer? NumberFill { get; init; }

    /// <summary>Scales numbers.</summary>
    public FittedScaler? Scaler { get; init; }

    /// <summary>Fills missing categories.</summary>
    public FittedImputer? CategoryFill { get; init; }

    /// <summary>Applies one-hot or ordinal encoding to the categories.</summary>
    public FittedEncoder? Encoder { get; init; }

    /// <summary>Makes a feature for each term of the text columns. These features come last.</summary>
    public TextFeatures? Texts { get; init; }

    /// <summary>The steps that then replace all features, in order.</summary>
    public Reducer[] Reducers { get; init; } = [];

    /// <summary>How many features are made.</summary>
    public int Width => Reducers is [.., var last]
        ? last.Names.Length
        : Numbers.Length + (OneHot?.Sum(categories => categories.Length) ?? Categories.Length) + (Texts?.Width ?? 0);

    /// <summary>The categories of each column, if each of them is a feature.</summary>
    public double[][]? OneHot => Encoder is { IsOrdinal: false } ? Encoder.Categories : null;

    /// <summary>The indexes of the columns that features are made from.</summary>
    public IEnumerable<int> UsedColumns() => Numbers.Union(Categories.Select(category => category.Index)).Union(Texts?.Columns ?? []);

    /// <summary>The category count of an ordinal-encoded feature; null for other features.</summary>
    public int? CategoriesOf(int feature) =>
        Encoder is { IsOrdinal: true } ? Encoder.Categories.ElementAtOrDefault(feature - Numbers.Length)?.Length : null;

    /// <summary>Makes the features of some rows.</summary>
    public FeatureBlock Make(long firstRow, Func<int, double[]> column, double[] target, Func<int, string[]> texts)
    {
        var block = MakeColumns(firstRow, column, target);
        return Reducers.Aggregate(Texts?.AddTo(block, texts) ?? block, (features, step) => step.Transform(features));
    }

    private FeatureBlock MakeColumns(long firstRow, Func<int, double[]> column, double[] target)
    {
        double[][] values = [.. Numbers.Select((index, i) => new CategoryColumn(index, NumberCodes?[i]).Read(column(index)))];
        for (var i = 1; i <= Dates.Length; i++)
            values[^i] = Array.ConvertAll(values[^i], Dates[^i].Read);
        var numbers = new FeatureBlock(firstRow, values, target);
        if (NumberFill is not null)
            numbers = NumberFill.Transform(numbers);
        if (Scaler is not null)
            numbers = Scaler.Transform(numbers);
        if (Categories.Length == 0)
            return numbers;
        var categories = new FeatureBlock(
            firstRow, Array.ConvertAll(Categories, category => category.Read(column(category.Index))), target);
        if (CategoryFill is not null)
            categories = CategoryFill.Transform(categories);
        if (Encoder is not null)
            categories = Encoder.Transform(categories);
        return numbers with { Columns = [.. numbers.Columns, .. categories.Columns] };
    }

    /// <summary>The index of the column that a feature was made from.</summary>
    public int SourceOf(int feature)
    {
        if (feature < Numbers.Length)
            return Numbers[feature];
        feature -= Numbers.Length;
        var category = 0;
        while (OneHot is not null && feature >= OneHot[category].Length)
            feature -= OneHot[category++].Length;
        return Categories[OneHot is null ? feature : category].Index;
    }
}
