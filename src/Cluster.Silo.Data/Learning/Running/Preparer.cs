using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Fits the steps of a pipeline that prepare features.</summary>
/// <param name="source">The table.</param>
/// <param name="trainer">Creates a trainer over some columns, for a step of the given name.</param>
internal sealed class Preparer(TableSource source, Func<string, Preparation, Trainer> trainer)
{
    private readonly List<int> _empty = [];

    /// <summary>Whether the pipeline passes categories to boosting as they are.</summary>
    public static bool IsOrdinal(IReadOnlyList<PipelineStep> steps) => steps.OfType<Estimator>().First() is HistGradientBoosting
        && !steps.SelectMany(step => step is ColumnTransformer all ? all.Entries.SelectMany(entry => entry.Steps) : [step])
            .Any(step => step is OneHotEncoder);

    /// <summary>The columns that the pipeline takes as categories, however many they have.</summary>
    public static IEnumerable<string> OrdinalColumns(IReadOnlyList<PipelineStep> steps, OpenTable table) => !IsOrdinal(steps) ? []
        : steps[0] is ColumnTransformer all
            ? all.Entries.Where(entry => entry.Steps is not [TfidfVectorizer]).SelectMany(entry => entry.Names)
            : table.Source.Columns.Where(column => !column.IsFreeText).Select(column => column.Name).Except(table.Dropped);

    /// <summary>Finds the values to fill in, the scales and the categories.</summary>
    /// <param name="steps">The steps of the pipeline.</param>
    /// <param name="offered">The indexes of the candidate features: all columns but the target and the dropped ones.</param>
    /// <exception cref="TableException">The steps do not fit the columns.</exception>
    /// <returns>The preparation, and the columns that it leaves out since they have no value.</returns>
    public async Task<(Preparation Features, string[] Empty)> FitAsync(IReadOnlyList<PipelineStep> steps, int[] offered)
    {
        _empty.AddRange(OfKind(offered, SourceColumnKind.Empty));
        var groups = steps[0] is ColumnTransformer transformer ? Groups(transformer, offered) : [(offered, steps)];
        var (numbers, categories) = (new List<Preparation>(), new List<Preparation>());
        var dates = new List<Preparation>();
        var isOrdinal = IsOrdinal(steps);
        var texts = new TextPreparer(source, steps, trainer);
        foreach (var (all, own) in groups)
        {
            var columns = await texts.FitAsync(all, own);
            if (OfKind(columns, SourceColumnKind.Text) is [var text, ..])
            {
                throw new TableException(
                    $"Column '{source.Columns[text].Name}' holds neither numbers nor up to {ColumnProfile.MaxCategories:N0} different "
                    + "strings. Drop this column. For categories such as postal codes, use boosting without a OneHotEncoder. "
                    + "To learn from its words, "
                    + (source.Columns[text].IsFreeText ? "add a TfidfVectorizer." : "declare it as text (TableOptions.Texts, --text)."));
            }
            if (OfKind(columns, SourceColumnKind.Number) is [_, ..] some)
                numbers.Add(await FitNumbersAsync(new Preparation(some, []), own));
            if (own.OfType<DateEncoder>().FirstOrDefault() is { } calendar)
                dates.Add(await FitNumbersAsync(DateFeature.Of(calendar, source, DatesAmong(columns)), own));
            if (OfKind(columns, SourceColumnKind.Category) is [_, ..] others)
                categories.Add(await FitCategoriesAsync(others, own, isOrdinal));
        }

        numbers.AddRange(dates);
        numbers.RemoveAll(group => group.Width == 0);
        categories.RemoveAll(group => group.Width == 0);
        string[] empty = [.. _empty.Order().Select(column => source.Columns[column].Name)];
        if (numbers.Count + categories.Count == 0 && texts.Features is null && empty.Length > 0)
            throw new TableException($"No training row has a value in {string.Join(", ", empty)}, and there is no other feature.");

        var features = new Preparation(
            [.. numbers.SelectMany(group => group.Numbers)], [.. categories.SelectMany(group => group.Categories)])
        {
            Dates = [.. dates.SelectMany(group => group.Dates)],
            Texts = texts.Features,
            NumberFill = Join(numbers, group => group.NumberFill?.Values, double.NaN) is { } values ? new FittedImputer(values) : null,
            Scaler = Join(numbers, group => group.Scaler?.Means, 0) is { } means
                ? new FittedScaler(means, Join(numbers, group => group.Scaler?.Deviations, 1)!)
                : null,
            CategoryFill = Join(categories, group => group.CategoryFill?.Values, double.NaN) is { } codes ? new FittedImputer(codes) : null,
            Encoder = categories.Count == 0
                ? null
                : categories[0].Encoder! with { Categories = [.. categories.SelectMany(group => group.Encoder!.Categories)] },
        };
        return (features, empty);
    }

    // One value for each column of all groups. A group without the step gets the value that changes nothing; null if no group has the step.
    private static double[]? Join(List<Preparation> groups, Func<Preparation, double[]?> values, double neutral) =>
        groups.TrueForAll(group => values(group) is null)
            ? null
            : [.. groups.SelectMany(group => values(group) ?? Enumerable.Repeat(neutral, group.Numbers.Length + group.Categories.Length))];

    private List<(int[] Columns, IReadOnlyList<PipelineStep> Steps)> Groups(ColumnTransformer transformer, int[] offered)
    {
        var named = transformer.Entries.SelectMany(entry => entry.Names).Select(Find).ToList();
        if (named.GroupBy(column => column).FirstOrDefault(group => group.Count() > 1) is { } twice)
        {
            throw new TableException(
                $"The ColumnTransformer names column '{source.Columns[twice.Key].Name}' twice. Put its steps into one entry.");
        }
        return [.. transformer.Entries.Select(entry =>
        {
            var columns = entry.Kind is { } kind
                ? OfKind(offered.Except(named), kind == Columns.Numbers ? SourceColumnKind.Number : SourceColumnKind.Category)
                : Array.ConvertAll(entry.Names, Find);
            if (entry.Steps.Any(step => step is OneHotEncoder) && OfKind(columns, SourceColumnKind.Number) is [var number, ..])
            {
                throw new TableException(
                    $"Column '{source.Columns[number].Name}' holds numbers. "
                    + $"To encode it, name it in TableOptions.Categories when you read the table.");
            }
            if (entry.Steps.Any(step => step is StandardScaler) && OfKind(columns, SourceColumnKind.Category) is [var category, ..])
            {
                throw new TableException(
                    $"Column '{source.Columns[category].Name}' holds strings, which cannot be scaled. "
                    + $"Give it an entry without a StandardScaler.");
            }
            return (columns, (IReadOnlyList<PipelineStep>)entry.Steps);
        })];

        int Find(string name) => source.IndexOf(name) is var index && offered.Contains(index)
            ? index
            : throw new TableException(
                $"The ColumnTransformer names '{name}', which is not a feature. "
                + $"The features are {string.Join(", ", offered.Select(column => source.Columns[column].Name))}.");
    }

    private int[] OfKind(IEnumerable<int> columns, SourceColumnKind kind) =>
        [.. columns.Where(column => source.Columns[column].Kind == kind)];

    private int[] DatesAmong(int[] columns) => Array.FindAll(columns, column => source.Columns[column].IsDate) is [_, ..] dates
        ? [.. dates.Except(_empty)]
        : throw new TableException(string.Join(' ', columns.Select(column => source.Columns[column].Refusal).OfType<string>()
            .Prepend("The DateEncoder (--dates) finds no column of dates. Write dates as 2025-01-31, or remove the step.")));

    private async Task<Preparation> FitNumbersAsync(Preparation numbers, IReadOnlyList<PipelineStep> steps)
    {
        if (steps.OfType<SimpleImputer>().FirstOrDefault() is { } imputer)
            numbers = await FillAsync(numbers, imputer.Strategy);
        if (numbers.Width > 0 && steps.OfType<StandardScaler>().FirstOrDefault() is { } scaler)
        {
            numbers = numbers with
            {
                Scaler = await trainer("scaling", numbers)
                    .RunAsync(new ScalerTrainer { WithMean = scaler.WithMean, WithDeviation = scaler.WithStd }.Start()),
            };
        }
        return numbers;
    }

    private async Task<Preparation> FitCategoriesAsync(int[] columns, IReadOnlyList<PipelineStep> steps, bool isOrdinal)
    {
        var start = isOrdinal ? OneHotTrainer.StartOrdinal()
            : steps.OfType<OneHotEncoder>().FirstOrDefault() is { } step ? new OneHotTrainer { IgnoreUnknown = step.IgnoreUnknown }.Start()
            : throw new TableException(
                $"Column '{source.Columns[columns[0]].Name}' holds strings. Put a OneHotEncoder into the pipeline, or drop the column.");
        var categories = new Preparation([], Array.ConvertAll(columns, column => new CategoryColumn(column)));
        var imputer = steps.OfType<SimpleImputer>().FirstOrDefault();
        if (imputer is not null)
            categories = await FillAsync(categories, ImputerStrategy.MostFrequent);
        if (categories.Width == 0)
            return categories;
        var keepsMissing = imputer is null ? !isOrdinal : imputer.Strategy != ImputerStrategy.MostFrequent;
        if (keepsMissing && Array.Exists(columns, column => source.Columns[column].Missing > 0))
            categories = await KeepMissingAsync(categories, isOrdinal);
        var encoder = await trainer("categories", categories).RunAsync(start);
        foreach (var (category, known) in categories.Categories.Zip(encoder.Categories))
        {
            if (known.Length == 0 && source.Columns[category.Index] is { Distinct: null } column)
            {
                throw new TableException(
                    $"No value of column '{column.Name}' occurs in {BinSearch.PageSupport} training rows, so the model cannot learn "
                    + "from it. Drop this column. To learn from its words, declare it as text (TableOptions.Texts, --text).");
            }
        }

        return categories with { Encoder = encoder };
    }

    // Where training rows lack a value, it gets the code after the last category. Boosting has a bin for it instead.
    private async Task<Preparation> KeepMissingAsync(Preparation columns, bool isOrdinal)
    {
        var ranges = await trainer("missing values", columns with { CategoryFill = null }).RunAsync(new RangePass());
        var codes = columns.Categories.Select((category, i) =>
            ranges.Columns[i].Missing == 0 ? columns.CategoryFill?.Values[i] ?? double.NaN
            : isOrdinal ? double.NaN
            : source.Columns[category.Index].Categories.Length);
        return columns with { CategoryFill = new FittedImputer([.. codes]) };
    }

    // The columns are all numbers or all categories. As in scikit-learn, those without any value are left out.
    private async Task<Preparation> FillAsync(Preparation columns, ImputerStrategy strategy)
    {
        if (columns.Width == 0)
            return columns;
        try
        {
            var imputer = new ImputerTrainer { Strategy = (Training.ImputerStrategy)strategy };
            var fill = await trainer("missing values", columns).RunAsync(imputer.Start());
            return columns.Numbers.Length > 0 ? columns with { NumberFill = fill } : columns with { CategoryFill = fill };
        }
        catch (EmptyColumnsException e)
        {
            _empty.AddRange(e.Columns.Select(columns.SourceOf));
            CategoryColumn[] categories = [.. columns.Categories.ExceptBy(_empty, category => category.Index)];
            return await FillAsync(new Preparation([.. columns.Numbers.Except(_empty)], categories), strategy);
        }
    }

    private sealed record RangePass : Pass<TableRange, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => TableRange.Of(block);

        protected override TrainingStep<TableRange> Next(TableRange merged) => new Trained<TableRange>(merged);
    }
}
