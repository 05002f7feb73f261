using System.Security.Cryptography;

namespace Cluster.Learning.Training;

/// <summary>The base of tree and forest trainers. Settings have the names, defaults and meanings of scikit-learn 1.2.</summary>
/// <remarks>Later versions of scikit-learn may draw other random numbers, and thus grow other trees.</remarks>
internal abstract record TreeTraining<TModel> : RankedTraining<TModel>
{
    /// <summary>Null for no limit.</summary>
    public int? MaxDepth { get; init; }

    /// <summary>Nodes with fewer rows are leaves. At least 2.</summary>
    public int MinSamplesSplit { get; init; } = 2;

    /// <summary>The minimum number of rows in a leaf.</summary>
    public int MinSamplesLeaf { get; init; } = 1;

    /// <summary>How many features are tried at each node.</summary>
    public MaxFeatures MaxFeatures { get; init; }

    /// <summary>The seed. The same seed gives the same trees as scikit-learn. Null picks a random seed each time.</summary>
    public uint? RandomState { get; init; }

    /// <summary>The given random state, or a new one.</summary>
    protected uint ChooseRandomState() => RandomState ?? (uint)RandomNumberGenerator.GetInt32(int.MaxValue);

    /// <summary>Grows a tree with the random numbers of <paramref name="randomState"/>.</summary>
    protected DecisionTree Grow(TreeRows rows, SplitSearch search, uint randomState, CancellationToken cancellation) =>
        TreeGrower.Grow(
            rows, search, Limits(rows.Columns.Length), (uint)new MersenneTwister(randomState).NextBelow(int.MaxValue), cancellation);

    /// <inheritdoc/>
    public override void CheckSettings()
    {
        if (MaxDepth < 1)
            throw new InvalidOperationException($"{nameof(MaxDepth)} is {MaxDepth}; it must be at least 1, or null for no limit.");
        if (MinSamplesSplit < 2)
            throw new InvalidOperationException($"{nameof(MinSamplesSplit)} is {MinSamplesSplit}; it must be at least 2.");
        if (MaxBins < 2)
            throw new InvalidOperationException($"{nameof(MaxBins)} is {MaxBins}; it must be at least 2, or null for no limit.");
        if (MinSamplesLeaf < 1)
            throw new InvalidOperationException($"{nameof(MinSamplesLeaf)} is {MinSamplesLeaf}; it must be at least 1.");
    }

    private TreeLimits Limits(int features) => new(MaxDepth ?? int.MaxValue, MinSamplesSplit, MinSamplesLeaf, MaxFeatures.Of(features));
}
