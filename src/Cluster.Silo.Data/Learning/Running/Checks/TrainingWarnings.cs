using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Warns of what makes a model look better than it is.</summary>
internal static class TrainingWarnings
{
    private const int MaxColumns = 10;

    /// <summary>Surveys the columns that a model takes as numbers and categories.</summary>
    public static async Task<Findings> SurveyAsync(
        Trainer trainer, OpenTable table, long rows, Estimator estimator, IReadOnlyList<RowSelection> selections)
    {
        var (learner, features, target) = (trainer.Learner, trainer.View.Features, trainer.View.Target);
        int[] used = [.. features.Numbers.SkipLast(features.Dates.Length), .. features.Categories.Select(category => category.Index)];
        if (used.Length == 0 || table.Source.Media is not null)
            return new(null, []);

        var part = learner.NextPart();
        if (learner.Recall<Findings>(part) is Trained<Findings> noted)
            return noted.Model;

        learner.Step = "checks";
        var work = new PassWork<TableSurvey>(learner.View(table, new Preparation(used, []), target), new SurveyPass(rows));
        var survey = (TableSurvey?)await learner.ComputeAsync(trainer.Workers, work, table.Source)
            ?? throw new TableException("The table has no rows to learn from.");
        var warnings = await Task.Run(() => OfColumns().Take(MaxColumns).ToArray(), trainer.CancellationToken);
        var findings = new Findings([.. survey.Range.Columns.Select(SeenValues.Of)], warnings);
        learner.Journal.Note(new NotedStep(part, learner.Rounds, new Trained<Findings>(findings)));
        return findings;

        IEnumerable<string> OfColumns()
        {
            // A model of one column is meant to learn the target from it.
            var hasChoice = target is not null && features.UsedColumns().Count() > 1;
            var suspects = target is null ? null : new SuspectColumns(survey.Sample.Join(used.Length), estimator.IsClassifier);
            var isRandom = selections.Any(split => split is { By: null, IsInOrder: false, TestSize: > 0 })
                && selections.All(split => split is { By: null, IsInOrder: false });
            if (isRandom && suspects?.HasCopies([.. used.Select((_, place) => survey.Sample.Join(place))], rows) == true)
            {
                yield return "Many rows occur several times. A random split holds out copies of training rows, so the scores are too good. "
                    + "Remove the copies (SELECT DISTINCT), or keep them together (--split-by-group).";
            }

            if (estimator is NeuralNet && !GradientWork.Spreads(trainer.View, rows) && suspects!.IsSorted)
            {
                yield return "The table is sorted by its target, and too large to spread over the shards at random, so the network learns "
                    + "badly. Shuffle it first, for example with a query that ends with ORDER BY hash(COLUMN).";
            }

            foreach (var (place, column) in used.Select(index => table.Source.Columns[index]).Index())
            {
                var (values, isCategory) = (survey.Sample.Join(place), column.Kind == SourceColumnKind.Category);
                var splitsByIt = selections.Any(split => split.IsInOrder && split.By == column.Name);
                var isNamedLikeTime = !isCategory && SuspectColumns.IsTime(column.Name);
                var isTime = splitsByIt || column.IsDate || isNamedLikeTime;
                var isQuantity = !isCategory && !isTime && column.Warning is null;
                if (isQuantity && SuspectColumns.IsId(column.Name, values))
                {
                    yield return $"Column '{column.Name}' has a different integer in every row, like a row number or an ID. "
                        + "What the model learns from it does not hold for new rows. Drop it (--drop) unless it is a quantity or a time.";
                }
                else if (hasChoice && !splitsByIt && suspects!.GivesTargetAway(values, isCategory))
                {
                    yield return $"Column '{column.Name}' gives the target away by itself. "
                        + "If it is only known after the outcome, the scores are too good: drop it (--drop).";
                }
                else if (isQuantity && SuspectColumns.IsCode(column.Name, values))
                {
                    yield return $"Column '{column.Name}' looks like IDs or codes, but the model takes its integers as quantities. "
                        + "Declare it as a category (--category), or drop it (--drop).";
                }

                if (!isCategory && survey.Range.Columns[place] is { Missing: > 0 } range && range.Smallest == range.Largest
                    && features.NumberFill?.Values[place] is not (null or double.NaN))
                {
                    yield return $"Column '{column.Name}' has one number and gaps, which are filled with that number, so the model cannot "
                        + "tell them apart. If a gap means no, declare the column as a category (--category).";
                }

                if (isRandom && isTime && suspects?.ChangesSlowly(values) == true)
                {
                    yield return $"The target changes slowly with column '{column.Name}', so a random split scores the model on rows "
                        + $"between those that it has learned. To see how it predicts later rows, use --split-by-time {column.Name} "
                        + "(SplitByTimeAsync).";
                }

                var isSoundCategory = isCategory && column.Warning is null;
                if (isSoundCategory && estimator is HistGradientBoosting boosting && features.Encoder!.IsOrdinal
                    && PercentRare(values, features.Encoder.Categories[^(used.Length - place)], rows, boosting) is >= 10 and var percent)
                {
                    yield return $"In {percent}% of the rows, column '{column.Name}' has a category that is too rare to learn from. "
                        + "Merge such categories, or train on more rows.";
                }
            }
        }
    }

    public static IEnumerable<string> OfSpellings(string[] classes, CategoryNames[] columns) => Alike(classes).Take(MaxColumns)
        .Select(names => $"The classes {names}")
        .Concat(columns.SelectMany(
            column => Alike(column.Categories).Take(1), (column, names) => $"In column '{column.Name}', the categories {names}")
            .Take(MaxColumns))
        .Select(subject => $"{subject} differ only in case, spaces or a final point, and the model keeps them apart. "
            + "If they mean the same, correct the table, or use lower(trim(...)) in a query.");

    /// <summary>Describes losses that end far above their minimum; otherwise returns null.</summary>
    public static string? Divergence(double[] losses) => losses is [var first, .., var last] && last > 1.5 * losses.Min() + 0.05 * first
        ? FormattableString.Invariant($"The training has diverged: its loss rose from {losses.Min():G3} to {last:G3}.")
        : null;

    private static IEnumerable<string> Alike(string[] names) => names
        .GroupBy(name => name.Trim().TrimEnd('.'), StringComparer.OrdinalIgnoreCase)
        .Where(same => same.Count() > 1).Select(same => $"'{string.Join("' and '", same)}'");

    /// <summary>The percentage of sampled rows whose category the encoder omits, or that no split can use.</summary>
    private static int PercentRare(double[] sample, double[] encoded, long rows, HistGradientBoosting boosting)
    {
        if (sample.Length < SuspectColumns.MinRows)
            return 0;

        // The encoder has applied the lower support already. Only a sample of all rows shows how many a category has.
        var hasLowerSupport = encoded.Length > FeatureBins.Missing && BoostingPlan.StopsEarly(boosting.EarlyStopping, rows);
        var support = hasLowerSupport || sample.Length < rows ? 0 : BinSearch.CategorySupport;
        var known = encoded.ToHashSet();
        var counts = sample.Where(value => !double.IsNaN(value)).CountBy(value => value);
        return 100 * counts.Where(count => count.Value < support || !known.Contains(count.Key)).Sum(count => count.Value) / sample.Length;
    }
}

/// <summary>What a survey of the training rows found. The journal keeps this instead of the sample.</summary>
internal sealed record Findings(SeenValues[]? Seen, string[] Warnings);
