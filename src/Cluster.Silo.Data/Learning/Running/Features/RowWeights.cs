using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Computes each training row's weight: its sample weight times its class weight.</summary>
/// <param name="Column">The index of the weight column, if any.</param>
/// <param name="Classes">The weight of each class, if any.</param>
internal sealed record RowWeights(int? Column, double[]? Classes)
{
    // Trainers square sums of a row's weight times its class's, which must not overflow.
    private const double Largest = 1e50;
    private const string Range = "A weight is a number from 0 to 1e50.";

    /// <summary>The index of the column that an estimator names as its <c>SampleWeight</c>, or null.</summary>
    public static int? FindColumn(Estimator estimator, TableSource source, string target)
    {
        if (estimator is not IWeighted { SampleWeight: { } name })
            return null;
        var index = source.IndexOf(name);
        if (index >= 0 && IsSuitable(source.Columns[index]))
            return index;
        var suitable = source.Columns.Where(IsSuitable).Select(column => column.Name).DefaultIfEmpty("none");
        throw new TableException(
            $"SampleWeight is '{name}'; it must name a column of numbers other than the target. "
            + $"The table has {string.Join(", ", suitable)}.");

        bool IsSuitable(SourceColumn column) => column is { Kind: SourceColumnKind.Number, IsDate: false } && column.Name != target;
    }

    /// <summary>Validates the sample weights and computes the class weights. Returns null if the estimator has no weights.</summary>
    /// <param name="estimator">The last step of the pipeline.</param>
    /// <param name="column">The result of <see cref="FindColumn"/>.</param>
    /// <param name="classes">The names of the classes; none for a regression.</param>
    /// <param name="trainer">Creates a trainer over some columns and the target.</param>
    public static async Task<RowWeights?> FitAsync(Estimator estimator, int? column, string[] classes, Func<Preparation, Trainer> trainer)
    {
        var wanted = (estimator as IWeighted)?.ClassWeight;
        if (column is null && wanted is null)
            return null;
        var factors = wanted is null ? null : Named(wanted, classes);
        var over = trainer(new Preparation(column is { } index ? [index] : [], []));
        var found = await over.RunAsync(new TotalsPass(Math.Max(classes.Length, 1)));
        if (found.FirstInvalid != long.MaxValue)
            throw await Task.Run(() => Invalid(over.View, found.FirstInvalid), over.CancellationToken);

        var sums = Array.ConvertAll(found.Sums, sum => sum.Mean(1));
        if (wanted is { IsBalanced: true })
        {
            // In scikit-learn, these estimators balance the sums of the weights, and the others the numbers of rows.
            var sizes = estimator is LogisticRegression or LinearSVC or RandomForestClassifier ? sums : found.Rows;
            var (all, present) = (sizes.Sum(), sizes.Count(size => size > 0));
            factors = Array.ConvertAll(sizes, size => size > 0 ? Math.Min(all / (present * size), double.MaxValue) : 1);
        }

        var weighed = sums.Index().Where(sum => sum.Item * (factors?[sum.Index] ?? 1) > 1 / Largest).ToList();
        if (weighed.Count == 0)
            throw new TableException("All training rows have the weight 0, or less than 1e-50. Give some of them more weight.");
        return weighed is [var only] && found.Rows.Count(rows => rows > 0) > 1
            ? throw new TableException($"Only rows of class '{classes[only.Index]}' have a weight. Give weights to at least two classes.")
            : new RowWeights(column, factors);
    }

    /// <summary>The weights of some rows.</summary>
    public double[] Read(Func<int, double[]> column, double[] target)
    {
        var given = Column is { } index ? column(index) : null;
        return Classes is null ? given! : [.. target.Select((number, row) => Classes[(int)number] * (given?[row] ?? 1))];
    }

    private static double[] Named(ClassWeight wanted, string[] classes)
    {
        var (match, factors) = (new CategoryMatch(classes), new double?[classes.Length]);
        foreach (var (name, weight) in wanted.Named)
        {
            var number = match.IndexOf(name);
            if (number < 0)
            {
                throw new TableException(
                    $"ClassWeight names '{name}', which is not a class of the training rows. They are {string.Join(", ", classes)}.");
            }
            if (factors[number] is not null)
                throw new TableException($"ClassWeight names class '{classes[number]}' twice. Give it one weight.");
            factors[number] = weight is >= 0 and <= Largest
                ? weight
                : throw new TableException($"ClassWeight gives '{name}' the weight {Scores.Text(weight)}. {Range}");
        }
        return Array.ConvertAll(factors, factor => factor ?? 1);
    }

    private static TableException Invalid(TableView view, long row)
    {
        var place = view.Source.PlaceOf(RowPart.Select(view.Source.Rows, view.Selections)?.Order().ElementAt((int)row) ?? row);
        return new TableException($"Column '{view.Source.Columns[view.Features.Numbers[0]].Name}' has no valid weight in {place}. {Range}");
    }

    /// <summary>Adds up the rows and the weights of each class. The only feature, if any, is the column of weights.</summary>
    private sealed record TotalsPass(int Count) : Pass<Totals, Totals>
    {
        protected override Totals ComputeBlock(FeatureBlock block)
        {
            var totals = new Totals(new double[Count], [.. Enumerable.Range(0, Count).Select(_ => new ExactTotal())], long.MaxValue);
            for (var row = 0; row < block.Rows; row++)
            {
                if (double.IsNaN(block.Target[row]))
                    throw new InvalidCellException(null, block.FirstRow + row, true);
                var (number, weight) = (Count == 1 ? 0 : (int)block.Target[row], block.Columns is [var given] ? given[row] : 1);
                if (weight is not (>= 0 and <= Largest))
                    return totals with { FirstInvalid = block.FirstRow + row };
                totals.Rows[number]++;
                totals.Sums[number].Add(weight);
            }
            return totals;
        }

        protected override TrainingStep<Totals> Next(Totals merged) => new Trained<Totals>(merged);
    }

    private sealed record Totals(double[] Rows, ExactTotal[] Sums, long FirstInvalid) : Partial
    {
        public override Partial Merge(Partial other)
        {
            var totals = (Totals)other;
            for (var number = 0; number < Rows.Length; number++)
            {
                Rows[number] += totals.Rows[number];
                Sums[number].Add(totals.Sums[number]);
            }
            return this with { FirstInvalid = Math.Min(FirstInvalid, totals.FirstInvalid) };
        }
    }
}
