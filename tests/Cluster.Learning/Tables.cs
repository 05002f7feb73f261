using System.Globalization;
using System.Text.Json;

namespace Cluster.Learning.Training;

/// <summary>The tables in tests/data/learning, their stored splits and the results of scikit-learn for them.</summary>
internal static class Tables
{
    private static readonly Lazy<JsonDocument> Stored = new(() => JsonDocument.Parse(File.ReadAllText(PathOf("golden.json"))));

    private static readonly Lazy<JsonDocument> References = new(() => JsonDocument.Parse(File.ReadAllText(PathOf("reference.json"))));

    /// <summary>The whole table as one block.</summary>
    public static FeatureBlock Read(string name)
    {
        var rows = File.ReadLines(PathOf(name + ".csv")).Skip(1)
            .Select(line => line.Split(',').Select(field => double.Parse(field, CultureInfo.InvariantCulture)).ToArray())
            .ToArray();
        var features = rows[0].Length - 1;
        var columns = Enumerable.Range(0, features).Select(column => rows.Select(row => row[column]).ToArray()).ToArray();
        return new FeatureBlock(0, columns, [.. rows.Select(row => row[features])]);
    }

    /// <summary>The rows that scikit-learn's <c>train_test_split(test_size=0.2, random_state=42)</c> takes, renumbered from 0.</summary>
    public static (FeatureBlock Train, FeatureBlock Test) ReadSplit(string name)
    {
        var table = Read(name);
        using var split = JsonDocument.Parse(File.ReadAllText(PathOf($"splits-{name}.json")));
        return (Take(table, Rows(split, "train")), Take(table, Rows(split, "test")));
    }

    /// <summary>The stored result of a model that scikit-learn trained on the split of <see cref="ReadSplit"/>.</summary>
    public static JsonElement Golden(string table, string model) =>
        Stored.Value.RootElement.GetProperty("datasets").GetProperty(table).GetProperty("models").GetProperty(model);

    /// <summary>A part of reference.json, which reference.py writes.</summary>
    public static JsonElement Reference(string part, string name) => References.Value.RootElement.GetProperty(part).GetProperty(name);

    public static int[] Rows(JsonDocument split, string part) =>
        [.. split.RootElement.GetProperty(part).EnumerateArray().Select(row => row.GetInt32())];

    /// <summary>Trains a model on the blocks.</summary>
    public static TModel Train<TModel>(TrainingStep<TModel> step, params IReadOnlyCollection<FeatureBlock> blocks) =>
        LocalTraining.Run(step, blocks, cancellationToken: TestContext.Current.CancellationToken);

    public static double[] Numbers(this JsonElement array) => [.. array.EnumerateArray().Select(number => number.GetDouble())];

    public static FeatureBlock Take(FeatureBlock table, IReadOnlyList<int> rows) => new(
        0,
        [.. table.Columns.Select(column => rows.Select(row => column[row]).ToArray())],
        [.. rows.Select(row => table.Target[row])]);

    /// <summary>Subtracts the mean of the training rows from each column and divides by their standard deviation.</summary>
    public static FeatureBlock Standardise(FeatureBlock table, FeatureBlock train) => table with
    {
        Columns =
        [
            .. table.Columns.Zip(train.Columns, (column, seen) =>
            {
                var mean = seen.Average();
                var deviation = Math.Sqrt(seen.Average(value => (value - mean) * (value - mean)));
                return column.Select(value => (value - mean) / (deviation == 0 ? 1 : deviation)).ToArray();
            }),
        ],
    };

    /// <summary>Splits a table into blocks of uneven length, preserving the row numbers.</summary>
    public static FeatureBlock[] Cut(FeatureBlock table, int blocks)
    {
        // Block i ends at the square of (i + 1) / blocks: the first are short, the last long.
        var ends = Enumerable.Range(0, blocks + 1).Select(i => (int)((long)table.Rows * i * i / ((long)blocks * blocks))).ToArray();
        return
        [
            .. Enumerable.Range(0, blocks).Select(i => new FeatureBlock(
                table.FirstRow + ends[i],
                [.. table.Columns.Select(column => column[ends[i]..ends[i + 1]])],
                table.Target[ends[i]..ends[i + 1]])
            {
                Weights = table.Weights?[ends[i]..ends[i + 1]],
                Sparse = table.Sparse is { } sparse ? Part(sparse, sparse.Starts[ends[i]..(ends[i + 1] + 1)]) : null,
            }),
        ];

        static SparseRows Part(SparseRows rows, int[] at) =>
            new(rows.Width, [.. at.Select(start => start - at[0])], rows.Indices[at[0]..at[^1]], rows.Values[at[0]..at[^1]]);
    }

    public static string PathOf(string file) => Path.Combine(AppContext.BaseDirectory, "data", file);
}
