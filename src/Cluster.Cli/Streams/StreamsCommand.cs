using System.CommandLine;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Streams;
using Spectre.Console;

namespace Cluster.Cli.Streams;

/// <summary><c>cluster streams</c>: the cluster's streams.</summary>
internal sealed class StreamsCommand : Command
{
    public StreamsCommand() : base("streams", "Lists, shows, stops and repairs streams.")
    {
        Add(new StreamListCommand());
        Add(new StreamShowCommand());
        Add(new StreamStopCommand());
        Add(new StreamSkipCommand());
        Add(new StreamRewindCommand());
        Add(new StreamForgetCommand());
    }
}

/// <summary><c>cluster streams list</c>.</summary>
internal sealed class StreamListCommand() : CliCommand("list", "Lists all streams, except those deleted with 'forget'.")
{
    public override IReadOnlyList<string> Examples => ["cluster streams list", "cluster streams list --json | jq -r '.[].name'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var streams = await connection.Client.Streams.ListAsync(cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(streams, CliJson.Documents.IReadOnlyListStreamStatus);
        }
        else if (streams.Count == 0)
        {
            context.WriteLine("No stream yet. Programs start them: cluster.Streams.From(...).To(...).StartAsync(\"name\").");
        }
        else
        {
            var table = PlainTable.Create("STREAM", "STATE", "EVENTS", "LATE", "SET ASIDE", "EPOCH", "SILOS", "PROBLEM");
            foreach (var stream in streams)
            {
                table.AddTexts(
                    stream.Name, stream.State.ToString(), $"{stream.Events:N0}", $"{stream.Late:N0}", $"{stream.SetAside:N0}",
                    $"{stream.Epoch}", $"{stream.Silos}", stream.Problem is { } problem ? KeyText.Display(problem, 80) : "");
            }

            context.Terminal.OutputConsole().Write(table);
        }

        return ExitCode.Ok;
    }
}

/// <summary>A command about one stream.</summary>
internal abstract class StreamCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The stream's name." };

    protected StreamCommand(string name, string description, bool isReadOnly = false)
        : base(name, description)
    {
        Add(_name);
        if (!isReadOnly)
            Add(new IfMatchOption());
    }

    public sealed override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        try
        {
            var stream = connection.Client.Streams.Get(context.Arguments.GetRequiredValue(_name));
            await RunAsync(context, stream.IfMatch(context.IfMatch), cancellationToken);
        }
        catch (InvalidOperationException e)
        {
            // The stream is in the wrong state, such as running for "forget".
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }

        return ExitCode.Ok;
    }

    protected abstract Task RunAsync(CommandContext context, StreamJob stream, CancellationToken cancellationToken);
}

/// <summary><c>cluster streams show NAME</c>.</summary>
internal sealed class StreamShowCommand()
    : StreamCommand("show", "Shows a stream's progress and any problem that blocks it.", isReadOnly: true)
{
    public override IReadOnlyList<string> Examples =>
        ["cluster streams show page-clicks", "cluster streams show page-clicks --json | jq .events"];

    protected override async Task RunAsync(CommandContext context, StreamJob stream, CancellationToken cancellationToken)
    {
        var status = await stream.GetStatusAsync(cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(status, CliJson.Documents.StreamStatus);
            return;
        }

        context.WriteLine(
            $"{status.Name}: {status.State.ToString().ToLowerInvariant()}, started {status.StartedAt.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");
        foreach (var line in status.Query?.Replace('\t', ' ').Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries) ?? [])
            context.WriteLine($"  {KeyText.Display(line, 2000)}");

        if (status.Problem is { } problem)
            context.WriteLine($"Problem: {KeyText.Display(problem, 2000)}");

        if (status.Progress is { } progress)
            context.WriteLine(KeyText.Display(progress, 2000));

        foreach (var warning in status.Warnings)
            context.WriteLine($"Warning: {KeyText.Display(warning, 2000)}");

        context.WriteLine($"{status.Events:N0} events from {status.Inputs:N0} inputs, {status.Late:N0} of them too late for their windows");
        context.WriteLine($"{status.Filtered:N0} filtered, {status.SetAside:N0} set aside");
        context.WriteLine(
            $"epoch {status.Epoch}, on {status.Silos} "
            + $"silos{(status.Watermark is { } watermark ? $"; windows have closed up to {watermark:yyyy-MM-dd HH:mm:ss}" : "")}");
        if (status.Views.Count > 0)
            context.WriteLine($"views for 'cluster sql': {string.Join(", ", status.Views)}");

        if (status.Copies.Count > 0)
        {
            var copies = PlainTable.Create("COPY", "SOURCE", "STATE");
            foreach (var copy in status.Copies)
                copies.AddTexts(KeyText.Display(copy.Table, 80), KeyText.Display(copy.Source, 80), $"{copy.State}");

            context.Terminal.OutputConsole().Write(copies);
        }

        // While an epoch is overdue, the figures of the last one would make the stream look busy.
        if (status.Stages.Count > 0 && status.Operators is not [{ PerSecond: null }, ..])
        {
            context.WriteLine(
                $"lag {status.Lag.TotalSeconds:N1} s, back-pressure {status.BackPressure:P0}, last epoch committed in "
                + $"{status.EpochTime.TotalMilliseconds:N0} ms");
            var table = PlainTable.Create("STAGE", "PER SECOND", "STATE", "EPOCH DONE AFTER");
            foreach (var stage in status.Stages)
                table.AddTexts(stage.Name, $"{stage.PerSecond:N0}", $"{stage.Entries:N0}", $"{stage.Delay.TotalMilliseconds:N0} ms");

            context.Terminal.OutputConsole().Write(table);
        }

        if (status.Operators.Count > 0)
        {
            var graph = PlainTable.Create("#", "KIND", "OPERATOR", "FROM", "TOTAL", "PER SECOND", "BACK-PRESSURE");
            foreach (var (index, node) in status.Operators.Index())
            {
                graph.AddTexts(
                    $"{index}", $"{node.Kind}", KeyText.Display(node.Name, 80), string.Join(", ", node.Inputs), $"{node.Count:N0}",
                    $"{node.PerSecond:N0}", $"{node.BackPressure:P0}");
            }

            context.WriteLine("");
            context.Terminal.OutputConsole().Write(graph);
        }
    }
}

/// <summary><c>cluster streams stop NAME</c>.</summary>
internal sealed class StreamStopCommand()
    : StreamCommand("stop", "Stops a stream after publishing the results of everything it has read. A restart resumes from there.")
{
    public override IReadOnlyList<string> Examples => ["cluster streams stop page-clicks"];

    protected override async Task RunAsync(CommandContext context, StreamJob stream, CancellationToken cancellationToken)
    {
        await stream.StopAsync(cancellationToken);
        var status = await stream.GetStatusAsync(cancellationToken);
        if (context.Json)
            context.WriteDocument(status, CliJson.Documents.StreamStatus);
        else
            context.WriteLine($"Stream {status.Name}: {status.State.ToString().ToLowerInvariant()} after {status.Events:N0} events");
    }
}

/// <summary><c>cluster streams skip NAME</c>.</summary>
internal sealed class StreamSkipCommand() : StreamCommand("skip", "Sets aside the one bad event that blocks a stream.")
{
    public override IReadOnlyList<string> Examples => ["cluster streams skip page-clicks"];

    protected override async Task RunAsync(CommandContext context, StreamJob stream, CancellationToken cancellationToken)
    {
        var letter = await stream.SkipAsync(cancellationToken);
        if (context.Json)
            context.WriteDocument(letter, CliJson.Documents.DeadLetter);
        else
            context.WriteLine($"Stream {stream.Name} skips {KeyText.Display($"{letter.Place}: {letter.Event}", 2000)}");
    }
}

/// <summary><c>cluster streams rewind NAME</c>.</summary>
internal sealed class StreamRewindCommand : StreamCommand
{
    private readonly Option<DateTimeOffset?> _to = new("--to")
    {
        Description = "Windows that end after this time accept events again. UTC unless it has an offset. Default: now.",
        HelpName = "TIME",
        CustomParser = result =>
        {
            string[] forms = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];
            var text = result.Tokens[0].Value.Replace(' ', 'T');
            if (!DateTimeOffset.TryParseExact(text, forms, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
                result.AddError($"--to '{result.Tokens[0].Value}' is not a valid time. Use one such as 2026-03-01T12:00:00Z.");

            return time;
        },
    };

    public StreamRewindCommand()
        : base("rewind", "Sets a stream's event time back after a wrong date has advanced it. Does not reread events.") => Add(_to);

    public override IReadOnlyList<string> Examples =>
        ["cluster streams rewind page-clicks", "cluster streams rewind page-clicks --to 2026-03-01T12:00:00Z"];

    protected override async Task RunAsync(CommandContext context, StreamJob stream, CancellationToken cancellationToken)
    {
        var time = context.Arguments.GetValue(_to) ?? TimeProvider.System.GetUtcNow();
        await stream.RewindAsync(time, cancellationToken);
        if (context.Json)
            context.WriteDocument(await stream.GetStatusAsync(cancellationToken), CliJson.Documents.StreamStatus);
        else
            context.WriteLine($"Stream {stream.Name}: its time is at most {time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC now.");
    }
}

/// <summary><c>cluster streams forget NAME</c>.</summary>
internal sealed class StreamForgetCommand()
    : StreamCommand("forget", "Deletes a stopped stream with its state and its positions. Its published results are kept.")
{
    public override IReadOnlyList<string> Examples => ["cluster streams forget page-clicks"];

    protected override async Task RunAsync(CommandContext context, StreamJob stream, CancellationToken cancellationToken)
    {
        var status = await stream.GetStatusAsync(cancellationToken);
        await stream.ForgetAsync(cancellationToken);
        if (context.Json)
            context.WriteDocument(status, CliJson.Documents.StreamStatus);
        else
            context.WriteLine($"Stream {stream.Name} is forgotten. Its name is free.");
    }
}
