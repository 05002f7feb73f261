namespace Cluster.Learning.Training;

/// <summary>Row numbers to train on and row numbers to test with.</summary>
internal readonly record struct RowSplit(int[] Train, int[] Test);

/// <summary>
/// Divides rows as scikit-learn does: the same arguments and the same seed give the same rows in the same order.
/// </summary>
internal static class Splits
{
    /// <summary>Divides rows into two parts: <c>train_test_split</c>.</summary>
    /// <param name="rows">Number of rows of the table.</param>
    /// <param name="seed">The <c>random_state</c>; null to test with the last rows (<c>shuffle=False</c>).</param>
    /// <param name="testSize">
    /// The fraction of test rows if below 1, otherwise their count. Defaults to the rest after <paramref name="trainSize"/>, or a quarter.
    /// </param>
    /// <param name="trainSize">The fraction of training rows if below 1, otherwise their count. Defaults to all other rows.</param>
    /// <param name="classes">If given, both parts keep the table's class proportions: <c>stratify</c>.</param>
    public static RowSplit TrainTest(
        int rows, uint? seed, double? testSize = null, double? trainSize = null, IReadOnlyList<int>? classes = null)
    {
        var (train, test) = Sizes(rows, testSize, trainSize);
        if (seed is not { } state)
            return new RowSplit([.. Enumerable.Range(0, train)], [.. Enumerable.Range(train, test)]);
        var random = new MersenneTwister(state);
        return classes is null ? Shuffled(random, rows, train, test) : Stratified(random, rows, train, test, classes);
    }

    /// <summary>Makes several independent random splits: <c>ShuffleSplit</c>. The test size defaults to a tenth.</summary>
    public static RowSplit[] Shuffle(int rows, uint seed, int count = 10, double? testSize = null, double? trainSize = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        var (train, test) = Sizes(rows, testSize ?? (trainSize is null ? 0.1 : null), trainSize);
        var random = new MersenneTwister(seed);
        var splits = new RowSplit[count];
        for (var i = 0; i < count; i++)
            splits[i] = Shuffled(random, rows, train, test);
        return splits;
    }

    /// <summary>Divides rows into folds, each used once for testing: <c>KFold</c>, with <c>shuffle</c> if there is a seed.</summary>
    public static RowSplit[] Folds(int rows, int folds = 5, uint? seed = null)
    {
        CheckFolds(rows, folds);
        var order = seed is { } value ? new MersenneTwister(value).Permutation(rows) : [.. Enumerable.Range(0, rows)];
        var foldOf = new int[rows];
        var next = 0;
        for (var fold = 0; fold < folds; fold++)
        {
            // The first folds get one extra row each if the rows do not divide evenly.
            for (var end = next + rows / folds + (fold < rows % folds ? 1 : 0); next < end; next++)
                foldOf[order[next]] = fold;
        }
        return FromFolds(foldOf, folds);
    }

    /// <summary>
    /// Divides rows into folds that keep the class proportions: <c>StratifiedKFold</c>, with <c>shuffle</c> if there is a seed.
    /// </summary>
    public static RowSplit[] StratifiedFolds(IReadOnlyList<int> classes, int folds = 5, uint? seed = null)
    {
        CheckFolds(classes.Count, folds);
        // Classes are ordered by first occurrence.
        var rowsOf = classes.Select((number, row) => (number, row)).GroupBy(pair => pair.number, pair => pair.row)
            .Select(group => group.ToArray()).ToArray();
        if (rowsOf.All(rows => rows.Length < folds))
            throw new ArgumentException($"No class has as many rows as there are folds ({folds}). Use fewer folds.", nameof(folds));

        var random = seed is { } value ? new MersenneTwister(value) : null;
        var foldOf = new int[classes.Count];
        var first = 0;
        foreach (var rows in rowsOf)
        {
            // Assign folds round-robin over the rows sorted by class, so each class continues where the previous one stopped.
            var dealt = Enumerable.Range(first, rows.Length).Select(place => place % folds).Order().ToArray();
            first += rows.Length;
            var order = random?.Permutation(rows.Length);
            for (var i = 0; i < rows.Length; i++)
                foldOf[rows[i]] = dealt[order?[i] ?? i];
        }
        return FromFolds(foldOf, folds);
    }

    private static void CheckFolds(int rows, int folds)
    {
        if (folds < 2 || folds > rows)
            throw new ArgumentOutOfRangeException(nameof(folds), folds, $"{rows} rows can be divided into 2 to {rows} folds.");
    }

    private static RowSplit[] FromFolds(int[] foldOf, int folds)
    {
        var rows = Enumerable.Range(0, foldOf.Length);
        return
        [
            .. Enumerable.Range(0, folds)
                .Select(fold => new RowSplit([.. rows.Where(row => foldOf[row] != fold)], [.. rows.Where(row => foldOf[row] == fold)])),
        ];
    }

    private static (int Train, int Test) Sizes(int rows, double? testSize, double? trainSize)
    {
        if (testSize is null && trainSize is null)
            testSize = 0.25;
        var test = testSize is { } forTest ? Size(rows, forTest, Math.Ceiling, nameof(testSize)) : (int?)null;
        var train = trainSize is { } forTrain ? Size(rows, forTrain, Math.Floor, nameof(trainSize)) : rows - test!.Value;
        test ??= rows - train;
        if (train < 1 || test < 1 || train + test.Value > rows)
        {
            throw new ArgumentException(
                $"{rows} rows cannot be divided into {train} to train on and {test} to test with. Both need at least one.");
        }
        return (train, test.Value);
    }

    private static int Size(int rows, double size, Func<double, double> round, string name)
    {
        if (size is > 0 and < 1)
            return (int)round(size * rows);

        var isCount = size >= 1 && size == Math.Floor(size) && size <= rows;
        return isCount
            ? (int)size
            : throw new ArgumentOutOfRangeException(name, size, $"Give a share between 0 and 1, or an integer count of rows up to {rows}.");
    }

    private static RowSplit Shuffled(MersenneTwister random, int rows, int train, int test)
    {
        var order = random.Permutation(rows);
        return new RowSplit(order[test..(test + train)], order[..test]);
    }

    private static RowSplit Stratified(MersenneTwister random, int rows, int train, int test, IReadOnlyList<int> classes)
    {
        if (classes.Count != rows)
            throw new ArgumentException($"There are {classes.Count} classes for {rows} rows.", nameof(classes));
        var rowsOf = classes.Select((number, row) => (number, row)).GroupBy(pair => pair.number, pair => pair.row)
            .OrderBy(group => group.Key).Select(group => group.ToArray()).ToArray();
        if (rowsOf.Min(group => group.Length) < 2)
        {
            throw new ArgumentException(
                "A class has one row only, which cannot be in both parts. Leave it out, or split without classes.", nameof(classes));
        }
        if (Math.Min(train, test) < rowsOf.Length)
        {
            throw new ArgumentException(
                $"With {rowsOf.Length} classes, both parts need at least {rowsOf.Length} rows; they have {train} and {test}.",
                nameof(classes));
        }

        var forTrain = Share([.. rowsOf.Select(group => group.Length)], train, random);
        var forTest = Share([.. rowsOf.Select((group, i) => group.Length - forTrain[i])], test, random);
        var (trainRows, testRows) = (new List<int>(train), new List<int>(test));
        for (var i = 0; i < rowsOf.Length; i++)
        {
            var order = random.Permutation(rowsOf[i].Length);
            trainRows.AddRange(order.Take(forTrain[i]).Select(place => rowsOf[i][place]));
            testRows.AddRange(order.Skip(forTrain[i]).Take(forTest[i]).Select(place => rowsOf[i][place]));
        }
        int[] mixedTrain = [.. random.Permutation(train).Select(place => trainRows[place])];
        return new RowSplit(mixedTrain, [.. random.Permutation(test).Select(place => testRows[place])]);
    }

    // Allocates rows in proportion to the class sizes by the largest remainder method. Ties are broken randomly.
    private static int[] Share(int[] counts, int rows, MersenneTwister random)
    {
        var total = counts.Sum();
        var exact = counts.Select(count => (double)count / total * rows).ToArray();
        var shares = exact.Select(share => (int)share).ToArray();
        var left = rows - shares.Sum();
        foreach (var equal in Enumerable.Range(0, counts.Length).GroupBy(i => exact[i] - shares[i]).OrderByDescending(group => group.Key))
        {
            if (left == 0)
                break;
            var candidates = equal.ToArray();
            foreach (var place in random.Permutation(candidates.Length).Take(left))
            {
                shares[candidates[place]]++;
                left--;
            }
        }
        return shares;
    }
}
