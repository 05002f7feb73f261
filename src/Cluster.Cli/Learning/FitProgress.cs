using Cluster.Learning;
using Spectre.Console;

namespace Cluster.Cli.Learning;

/// <summary>
/// Shows the rounds of a training on stderr: one line that changes on a terminal, a line for each step otherwise, nothing with
/// <c>--json</c>.
/// </summary>
internal static class FitProgress
{
    /// <summary>Runs a training with a progress reporter.</summary>
    public static async Task<T> ShowAsync<T>(
        CommandContext context, Func<IProgress<TrainingProgress>?, Task<T>> fit, string title = "Training")
    {
        if (context.Json)
            return await fit(null);

        var terminal = context.Terminal;
        if (terminal.IsErrorInteractive)
        {
            return await terminal.ErrorConsole().Status()
                .StartAsync(title, status => fit(new SynchronousProgress(now => status.Status = $"{title}: {Markup.Escape(Text(now))}")));
        }

        var step = "";
        return await fit(new SynchronousProgress(now =>
        {
            // A count after the comma, as in "boosting, 7 of 100", does not begin another step.
            var name = now.Step.Split(',')[0];
            if (step != name)
            {
                terminal.Error.WriteLine(Text(now));
                step = name;
            }
        }));
    }

    private static string Text(TrainingProgress progress) => $"{progress.Step}, round {progress.Round}";

    /// <summary>Reports synchronously and in order, unlike <see cref="Progress{T}"/>.</summary>
    private sealed class SynchronousProgress(Action<TrainingProgress> report) : IProgress<TrainingProgress>
    {
        public void Report(TrainingProgress value) => report(value);
    }
}
