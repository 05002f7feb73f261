namespace Cluster.Learning.Training;

/// <summary>How many features a tree tries at each node. Fewer make the trees of a forest differ more.</summary>
internal readonly record struct MaxFeatures
{
    private readonly Kind _kind;
    private readonly double _number;

    private MaxFeatures(Kind kind, double number = 0) => (_kind, _number) = (kind, number);

    private enum Kind
    {
        All,
        SquareRoot,
        Logarithm,
        Count,
        Share,
    }

    /// <summary>All features.</summary>
    public static MaxFeatures All => default;

    /// <summary>The square root of their number.</summary>
    public static MaxFeatures Sqrt { get; } = new(Kind.SquareRoot);

    /// <summary>The binary logarithm of their number.</summary>
    public static MaxFeatures Log2 { get; } = new(Kind.Logarithm);

    /// <summary>This many features.</summary>
    public static MaxFeatures Exactly(int count) =>
        count > 0
            ? new(Kind.Count, count)
            : throw new ArgumentOutOfRangeException(nameof(count), count, "A tree must try at least one feature at each node.");

    /// <summary>This share of the features, above 0 and at most 1.</summary>
    public static MaxFeatures Share(double share) =>
        share is > 0 and <= 1
            ? new(Kind.Share, share)
            : throw new ArgumentOutOfRangeException(
                nameof(share), share, "The share of features that a tree tries must be above 0 and at most 1.");

    /// <summary>The number for a table with this many features, at least 1.</summary>
    public int Of(int features) => _kind switch
    {
        Kind.All => features,
        Kind.SquareRoot => (int)Math.Sqrt(features),
        Kind.Logarithm => Math.Max(1, int.Log2(features)),
        Kind.Count when _number > features =>
            throw new InvalidOperationException($"{nameof(MaxFeatures)} is {_number}, but the table has {features} columns."),
        Kind.Count => (int)_number,
        _ => Math.Max(1, (int)(_number * features)),
    };
}
