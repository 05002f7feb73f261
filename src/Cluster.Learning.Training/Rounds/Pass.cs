namespace Cluster.Learning.Training;

/// <summary>
/// A training as its driver sees it: either another <see cref="Pass{TModel}"/> over the table is needed, or the model is
/// <see cref="Trained{TModel}"/>.
/// </summary>
/// <remarks>
/// A step is plain, immutable data with all the state that the rest of the training needs. A pass can therefore be retried, and any driver
/// can resume from the latest step.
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
    /// <summary>Stored in addition to the earlier steps.</summary>
    Append,

    /// <summary>Replaces the earlier steps, which would otherwise fill the silo's memory.</summary>
    Replace,

    /// <summary>Not stored, because sending the step costs more than recomputing it.</summary>
    Skip,
}

/// <summary>The end of a training.</summary>
internal sealed record Trained<TModel>(TModel Model) : TrainingStep<TModel>;

/// <summary>
/// One pass over all blocks: silos compute a partial result for each block and merge them in any order; the driver completes the pass.
/// </summary>
internal abstract record Pass<TModel> : TrainingStep<TModel>
{
    /// <summary>This pass without the state that only <see cref="Complete"/> needs.</summary>
    public virtual Pass<TModel> ForSilos => this;

    /// <summary>The approximate cost relative to a pass that reads each value once. A costly pass justifies more silos.</summary>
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
    /// Combines two results. Merging is exact, so neither order nor grouping affects the result. It may reuse this instance's memory.
    /// </summary>
    public abstract Partial Merge(Partial other);
}
