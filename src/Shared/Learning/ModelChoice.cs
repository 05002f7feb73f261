using Cluster.Learning;

namespace Cluster.Shared;

/// <summary>Builds pipelines from the user's choices in the CLI or the dashboard, and ranks them by cross-validation.</summary>
/// <param name="IsScaled">Whether numbers are standardized.</param>
/// <param name="HasDates">Whether the parts of dates are features.</param>
/// <param name="RandomState">The estimator's random state.</param>
/// <param name="Settings">Settings as <c>Name=Value</c>.</param>
internal sealed record ModelChoice(bool IsScaled, bool HasDates, uint RandomState, IReadOnlyList<string> Settings)
{
    /// <summary>The name that selects the best model.</summary>
    public const string Auto = "auto";

    private const int DefaultFolds = 5;
    private const int MaxKernelRows = 10_000;

    /// <summary>How many principal components replace the features, as the user typed it; null for no such step.</summary>
    public string? Components { get; init; }

    /// <summary>The name of the <see cref="ModelMetric"/> that ranks the models; null for the default.</summary>
    public string? Metric { get; init; }

    /// <summary>The column by which folds test on later rows than they train on, or null.</summary>
    public string? Time { get; init; }

    /// <summary>The column whose groups stay within a fold, or null. It is not a feature.</summary>
    public string? Group { get; init; }

    /// <summary>The columns that are not features. They stay in the table until it is split, since one of them may be the time.</summary>
    public IReadOnlyList<string> Dropped { get; init; } = [];

    /// <summary>The warnings that matter for a table to score: those about its files, such as a row of totals.</summary>
    public static IReadOnlyList<string> FileWarnings(LearningTable table) =>
        table.Drop([.. table.Schema.Columns.Select(column => column.Name)]).Warnings;

    /// <summary>The table without the dropped columns and the column of groups, whose held-out values no model has seen.</summary>
    public LearningTable Features(LearningTable table) => table.Drop(Group is null ? Dropped : [.. Dropped, Group]);

    /// <summary>The pipeline of a model without a target.</summary>
    /// <exception cref="ArgumentException">A setting does not exist, or its value is not valid.</exception>
    public Estimator Pipeline(UnsupervisedEstimator estimator, TableSchema schema) => Apply(Prepare(estimator, schema, null), Pairs());

    /// <summary>The pipeline of one model.</summary>
    /// <exception cref="ArgumentException">A setting does not exist, or its value is not valid.</exception>
    public Estimator Pipeline(string name, TableSchema schema, string? target, bool isClass) =>
        Apply(Prepare(ModelPreset.Estimator(name, isClass, RandomState), schema, target), Pairs());

    /// <summary>
    /// Returns the named model, or all suitable ones for <see cref="Auto"/>, best first. A single model is cross-validated only with folds.
    /// </summary>
    /// <exception cref="LearningFailedException">No model can learn from the table.</exception>
    public async Task<IReadOnlyList<ModelTrial>> RankAsync(
        string name, LearningTable train, string target, bool isClass, int? folds, IProgress<TrainingProgress>? progress,
        CancellationToken cancellationToken)
    {
        isClass = ModelPreset.IsClassifier(name, isClass);
        var (metric, rows) = (ModelMetric.Find(Metric, isClass), Features(train));
        var trials = name == Auto ? Candidates(rows, target, isClass) : [new(name, this, Pipeline(name, rows.Schema, target, isClass))];
        if (name != Auto && folds is null)
            return trials;

        // R² is undefined for a single row.
        var count = folds ?? DefaultFolds;
        if (count > train.Rows / 2)
            throw new ArgumentException($"{train.Rows} training rows are too few for {count} folds of two rows or more. Use fewer folds.");
        var parts = Time is not null ? await train.FoldsByTimeAsync(Time, count, cancellationToken)
            : Group is not null ? await train.FoldsByGroupAsync(Group, count, cancellationToken)
            : train.Folds(count, isClass ? target : null);
        parts = [.. parts.Select(part => (Features(part.Train), part.Test))];
        foreach (var (index, trial) in trials.Index().Where(trial => trial.Item.Error is null).ToList())
        {
            progress?.Report(new TrainingProgress($"cross-validating {trial.Name}", index + 1));
            try
            {
                trials[index] = trial with { Folds = await trial.Pipeline.ScoreFoldsAsync(parts, target, cancellationToken) };
            }
            catch (LearningFailedException e)
            {
                trials[index] = trial with { Error = e.Message };
            }
        }

        return trials.Exists(trial => trial.Error is null)
            ? [.. trials.OrderByDescending(metric.RankOf).ThenByDescending(ModelMetric.LogLoss.RankOf).ThenByDescending(one => one.Score)]
            : throw new LearningFailedException(trials.CountBy(trial => trial.Error!).MaxBy(error => error.Value).Key);
    }

    private static Estimator Apply(Estimator pipeline, IEnumerable<(string Name, string Value)> settings) =>
        settings.Aggregate(pipeline, (changed, setting) => changed.WithSetting(setting.Name, setting.Value));

    private static bool IsWeight(string setting) => setting.EndsWith("weight", StringComparison.OrdinalIgnoreCase);

    // Each model receives only the settings that it supports.
    private List<ModelTrial> Candidates(LearningTable train, string target, bool isClass)
    {
        var (trials, settings) = (new List<ModelTrial>(), Pairs());
        var features = train.Schema.Columns.Where(column => column.Name != target).ToList();
        var (hasDates, hasText) = (HasDates || features.Exists(column => column.IsDate), features.Exists(column => column.IsFreeText));
        foreach (var model in ModelPreset.Models.Where(model => (isClass ? model.Classifier : model.Regressor) is not null))
        {
            var estimator = ModelPreset.Estimator(model.Name, isClass, RandomState);
            if (estimator is MultinomialNB && !hasText)
                continue;
            var needsScale = estimator is Ridge or LogisticRegression or LinearSVC or SupportVectorEstimator
                && features.Exists(column => column.Kind == ColumnKind.Number);
            var choice = this with { IsScaled = IsScaled || needsScale, HasDates = hasDates };
            var pipeline = choice.Prepare(estimator, train.Schema, target);
            var isKnown = settings.ToLookup(setting => pipeline.HasSetting(setting.Name));
            trials.Add(new ModelTrial(model.Name, choice, Apply(pipeline, isKnown[true]))
            {
                Error = isKnown[false].Select(setting => setting.Name).FirstOrDefault(IsWeight) is { } weight ? $"It has no {weight}."
                    : estimator is SupportVectorEstimator && train.Rows > MaxKernelRows ? $"It is slow above {MaxKernelRows:N0} rows."
                    : estimator is HistGradientBoosting && hasText ? "It is slow on free text."
                    : null,
            });
        }

        return settings.Find(setting => !trials.Exists(trial => trial.Pipeline.HasSetting(setting.Name))).Name is { } unknown
            ? throw new ArgumentException($"No model for this table has a setting '{unknown}'. Name one model to see its settings.")
            : trials;
    }

    private Pipeline Prepare(Estimator estimator, TableSchema schema, string? target)
    {
        var pca = Components is null ? null : new PCA().WithSetting(nameof(PCA.NComponents), Components);
        Estimator[] last = pca is null ? [estimator] : estimator is PCA ? [pca] : [pca, estimator];
        var steps = ModelPreset.Steps(schema, target, IsScaled, last[0]);
        return new Pipeline([.. HasDates ? steps.Prepend(new DateEncoder()) : steps, .. last]);
    }

    private List<(string Name, string Value)> Pairs() =>
    [
        .. Settings.Select(setting => setting.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var value]
            ? (name, value)
            : throw new ArgumentException($"The setting '{setting}' has no value. Write Name=Value, such as MaxDepth=5.")),
    ];
}

/// <summary>A model with the result of its cross-validation.</summary>
internal sealed record ModelTrial(string Name, ModelChoice Choice, Estimator Pipeline)
{
    public IReadOnlyList<ModelScore> Folds { get; init; } = [];

    /// <summary>The accuracy or R² of each fold.</summary>
    public IReadOnlyList<double> Scores => [.. Folds.Select(fold => fold.Score)];

    /// <summary>Why the model was left out, if it was.</summary>
    public string? Error { get; init; }

    public double? Score => Scores.Count > 0 ? Scores.Average() : null;

    /// <summary>The standard deviation of the scores.</summary>
    public double? Deviation => Score is { } mean ? Math.Sqrt(Scores.Average(score => (score - mean) * (score - mean))) : null;
}
