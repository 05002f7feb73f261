using System.Globalization;

namespace Cluster.Learning;

/// <summary>
/// Cross-validates every combination of the given settings and trains the best one on all rows, like scikit-learn's <c>GridSearchCV</c>.
/// <code>
/// var search = new GridSearch(new Pipeline(new StandardScaler(), new SVC())) { ["C"] = [0.1, 1, 10], ["Gamma"] = ["scale", 0.01] };
/// var best = await search.FitAsync(train, "species");
/// </code>
/// </summary>
/// <param name="estimator">The estimator or pipeline to tune.</param>
/// <param name="folds">The number of folds. See <see cref="Estimator.CrossValidateAsync"/>.</param>
public sealed class GridSearch(Estimator estimator, int folds = 5)
{
    // Sorted by name, as in scikit-learn. The order matters because ties go to the first combination.
    private readonly SortedDictionary<string, IReadOnlyList<object?>> _values = new(StringComparer.Ordinal);

    /// <summary>Gets or sets the values to try for a setting. See <see cref="Estimator.WithSetting"/> for names and values.</summary>
    /// <exception cref="ArgumentException">The setting does not exist, or one of the values is not valid for it.</exception>
    public IReadOnlyList<object?> this[string setting]
    {
        get => _values[setting];
        set
        {
            ArgumentNullException.ThrowIfNull(value);
            if (value.Count == 0)
                throw new ArgumentException($"There is no value to try for {setting}.", nameof(value));

            foreach (var one in value)
                estimator.WithSetting(setting, one);

            _values[setting] = [.. value];
        }
    }

    /// <summary>Runs the search and trains the best combination.</summary>
    /// <param name="train">The training rows.</param>
    /// <param name="target">The name of the column to predict.</param>
    /// <param name="progress">Receives each combination after it has been scored.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    /// <exception cref="ArgumentException">The table has no such column, or cannot be divided into that many folds.</exception>
    /// <exception cref="LearningFailedException">
    /// The table is not suitable for the estimator. The message gives the cause and a fix.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<GridSearchResult> FitAsync(
        LearningTable train, string target, IProgress<GridSearchTrial>? progress = null, CancellationToken cancellationToken = default)
    {
        var trials = new List<GridSearchTrial>();
        foreach (var settings in Combinations())
        {
            var candidate = settings.Aggregate(estimator, (changed, setting) => changed.WithSetting(setting.Key, setting.Value));
            var trial = new GridSearchTrial(settings, await candidate.CrossValidateAsync(train, target, folds, cancellationToken)
                .ConfigureAwait(false))
            {
                Estimator = candidate,
            };
            trials.Add(trial);
            progress?.Report(trial);
        }

        var best = trials.MaxBy(trial => trial.Score)!;
        return new GridSearchResult(
            await best.Estimator.FitAsync(train, target, null, cancellationToken).ConfigureAwait(false), best, trials);
    }

    private IEnumerable<IReadOnlyDictionary<string, object?>> Combinations() => _values.Aggregate(
        (IEnumerable<IReadOnlyDictionary<string, object?>>)[new Dictionary<string, object?>()],
        (all, setting) =>
            all.SelectMany(_ => setting.Value, (settings, value) => new Dictionary<string, object?>(settings) { [setting.Key] = value }));
}

/// <summary>The result of a grid search.</summary>
/// <param name="Model">The model trained on all rows with the best combination.</param>
/// <param name="Best">The best combination and its scores.</param>
/// <param name="Trials">All combinations, in the order in which they were tried.</param>
public sealed record GridSearchResult(TrainedModel Model, GridSearchTrial Best, IReadOnlyList<GridSearchTrial> Trials);

/// <summary>A combination of settings that a grid search tried.</summary>
/// <param name="Settings">The settings, by name.</param>
/// <param name="Scores">The score of each fold.</param>
public sealed record GridSearchTrial(IReadOnlyDictionary<string, object?> Settings, IReadOnlyList<double> Scores)
{
    /// <summary>Gets the mean of the scores.</summary>
    public double Score => Scores.Sum() / Scores.Count;

    /// <summary>Gets the estimator with these settings applied.</summary>
    public required Estimator Estimator { get; init; }

    /// <summary>Returns the settings and the mean score.</summary>
    public override string ToString()
    {
        var settings = Settings.Select(
            setting => string.Create(CultureInfo.InvariantCulture, $"{setting.Key} = {setting.Value ?? "null"}"));
        return string.Create(CultureInfo.InvariantCulture, $"{string.Join(", ", settings)}: {Score:0.####}");
    }
}
