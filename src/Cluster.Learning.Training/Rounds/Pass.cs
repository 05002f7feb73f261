namespace Cluster.Learning.Training;

/// <summary>
/// A training as its driver sees it: either another <see cref="Pass{TModel}"/> over the table is needed, or the model is
/// <see cref="Trained{TModel}"/>.
/// </summary>
/// <remarks>
/// A step is plain, immutable data and holds all that the rest of the training needs. So a pass may be repeated, and whoever has the newest
/// step can go on from it.
/// </remarks>
internal abstract record TrainingStep<TModel> : TrainingStep;

/// <summary>A step of a training of any model.</summary>
internal abstract record TrainingStep
{
    /// <summary>How far the model is from the optimum; null where that is not known.</summary>
    public virtual double? Distance => null;

    /// <summary>How the step is kept for the next driver.</summary>
    public virtual StepNote Note => StepNote.Append;
}

/// <summary>How another silo keeps a step, in case the driver dies.</summary>
internal enum StepNote
{
    /// <summary>Beside the earlier steps.</summary>
    Append,

    /// <summary>In place of the earlier steps, which would fill its memory.</summary>
    Replace,

    /// <summary>Not at all: sending the step costs more than repeating it.</summary>
    Skip,
}

/// <summary>The end of a training.</summary>
internal sealed record Trained<TModel>(TModel Model) : TrainingStep<TModel>;

/// <summary>
/// One pass over all blocks: silos compute a partial result for each block and merge them in any order; the driver completes the pass.
/// </summary>
internal abstract record Pass<TModel> : TrainingStep<TModel>
{
    /// <summary>This pass without what only <see cref="Complete"/> needs.</summary>
    public virtual Pass<TModel> ForSilos => this;

    /// <summary>About how many passes that read each value once take as long. A costly pass is worth more silos.</summary>
    public virtual int Cost => 1;

    /// <summary>Computes the partial result of one block, which depends on nothing but this pass and the block's rows.</summary>
    public abstract Partial Compute(FeatureBlock block);

    /// <summary>Makes the next step from the merged results of all blocks.</summary>
    public abstract TrainingStep<TModel> Complete(Partial merged);
}

/// <summary>A pass whose partial results are of type <typeparamref name="TPartial"/>.</summary>
internal abstract record Pass<TModel, TPartial> : Pass<TModel>
    where TPartial : Partial
{
    /// <inheritdoc/>
    public sealed override Partial Compute(FeatureBlock block) => ComputeBlock(block);

    /// <inheritdoc/>
    public sealed override TrainingStep<TModel> Complete(Partial merged) => Next((TPartial)merged);

    /// <inheritdoc cref="Compute"/>
    protected abstract TPartial ComputeBlock(FeatureBlock block);

    /// <inheritdoc cref="Complete"/>
    protected abstract TrainingStep<TModel> Next(TPartial merged);
}

/// <summary>The result of a pass for some blocks.</summary>
internal abstract record Partial
{
    /// <summary>
    /// The result for the blocks of both. Merging is exact: neither order nor grouping changes a bit. It may reuse the memory of this
    /// instance.
    /// </summary>
    public abstract Partial Merge(Partial other);
}
