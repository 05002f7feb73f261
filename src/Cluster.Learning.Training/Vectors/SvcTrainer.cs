namespace Cluster.Learning.Training;

/// <summary>
/// Separates classes with support vectors, one function for each pair of classes. The labels are those of scikit-learn's <c>SVC</c>.
/// </summary>
internal sealed record SvcTrainer : SupportVectorTraining<SupportVectorClassifier>
{
    /// <summary>Limited because each pair of classes is a separate problem.</summary>
    public const int MaxClasses = 1000;

    protected override double FreeError => 0;

    protected override int CountClasses(ColumnRange target) =>
        !target.IsInteger || target.Smallest < 0
            ? throw new InvalidOperationException("The target of a classifier must hold class numbers: 0, 1, 2 and so on.")
        : target.Largest >= MaxClasses ? throw new InvalidOperationException(
            $"The target has class numbers up to {target.Largest}; SVC takes at most {MaxClasses} classes. Use SVR to predict a quantity.")
        : (int)target.Largest + 1;

    protected override SupportProblem[] Problems(long[] rows)
    {
        var pairs = SupportVectorClassifier.Pairs(rows);
        if (pairs.Length == 0)
            throw new OneClassException(Array.FindIndex(rows, count => count > 0));
        return
        [
            .. pairs.Select(pair => new SupportProblem(
                [new SupportSide(pair.First, 1, 0, C), new SupportSide(pair.Second, -1, -C, 0)], rows[pair.First] + rows[pair.Second])),
        ];
    }

    protected override SupportVectorClassifier Complete(SupportFunctions functions, long[] rows) => new(functions, rows);
}

/// <summary>A function for each pair of classes, which is positive for the first one.</summary>
/// <param name="Functions">The functions, in the order of <see cref="Pairs"/>.</param>
/// <param name="Rows">How many training rows each class had.</param>
internal sealed record SupportVectorClassifier(SupportFunctions Functions, long[] Rows)
{
    /// <summary>All pairs of classes that have rows.</summary>
    public static (int First, int Second)[] Pairs(long[] rows) =>
    [
        .. from first in Enumerable.Range(0, rows.Length)
           from second in Enumerable.Range(first + 1, rows.Length - first - 1)
           where rows[first] > 0 && rows[second] > 0
           select (first, second),
    ];

    /// <summary>
    /// For each class and row, scikit-learn's <c>decision_function</c>: the votes, with the sum of the functions to break ties. Two
    /// classes have only that sum.
    /// </summary>
    public double[][] Decide(FeatureBlock block)
    {
        var pairs = Pairs(Rows);
        var (votes, sums) = (Array.ConvertAll(Rows, _ => new double[block.Rows]), Array.ConvertAll(Rows, _ => new double[block.Rows]));
        foreach (var ((first, second), values) in pairs.Zip(Functions.Compute(block)))
        {
            for (var row = 0; row < values.Length; row++)
            {
                votes[values[row] > 0 ? first : second][row]++;
                sums[first][row] += values[row];
                sums[second][row] -= values[row];
            }
        }
        return pairs.Length == 1
            ? sums
            : [.. votes.Select((won, number) => won.Zip(sums[number], (count, sum) => count + sum / (3 * (Math.Abs(sum) + 1))).ToArray())];
    }

    /// <summary>The class with the most one-vs-one votes. Ties go to the first class.</summary>
    public int[] Predict(FeatureBlock block)
    {
        var pairs = Pairs(Rows);
        var values = Functions.Compute(block);
        var classes = new int[block.Rows];
        var votes = new int[Rows.Length];
        for (var row = 0; row < classes.Length; row++)
        {
            Array.Clear(votes);
            for (var pair = 0; pair < pairs.Length; pair++)
                votes[values[pair][row] > 0 ? pairs[pair].First : pairs[pair].Second]++;
            classes[row] = Array.IndexOf(votes, votes.Max());
        }
        return classes;
    }
}
