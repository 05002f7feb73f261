using System.IO.Pipes;
using System.Text;
using Cluster.Shared;
using Microsoft.Win32.SafeHandles;
using PrettyPrompt.Consoles;
using Spectre.Console;

namespace Cluster.Cli;

/// <summary>
/// A command's streams and working directory. Results go to <see cref="Output"/>; progress, notes and
/// errors go to <see cref="Error"/>, so that output can be piped while progress stays visible.
/// </summary>
internal sealed class Terminal
{
    /// <summary>Wide enough for every table.</summary>
    public const int UnlimitedWidth = 220;

    private const nint StandardOutput = 1;

    public required TextWriter Output { get; init; }

    public required TextWriter Error { get; init; }

    /// <summary>Standard input. A user can answer prompts only if <see cref="IsInputInteractive"/>.</summary>
    public TextReader Input { get; init; } = TextReader.Null;

    public bool IsInputInteractive { get; init; }

    public bool IsOutputInteractive { get; init; }

    public bool IsErrorInteractive { get; init; }

    /// <summary>Where a prompt reads keys and draws; null for the process's own console.</summary>
    public IConsole? PromptConsole { get; init; }

    /// <summary>Whether both input and output are interactive, as a prompt requires.</summary>
    public bool CanPrompt => IsInputInteractive && IsOutputInteractive;

    public required string WorkingDirectory { get; init; }

    /// <summary>The user's application data folder, or empty if there is none.</summary>
    public string UserFolder { get; init; } = "";

    public TimeProvider Time { get; init; } = TimeProvider.System;

    private PipeStream? Pipe { get; init; }

    /// <summary>Whether the program that <see cref="Output"/> is piped into has ended.</summary>
    public bool IsReaderGone => Pipe is { IsConnected: false };

    public static Terminal OfProcess()
    {
        Utf8Console.Use();
        if (OperatingSystem.IsWindows() && Console.IsInputRedirected)
            Console.SetIn(new StreamReader(Console.OpenStandardInput()));
        else if (OperatingSystem.IsWindows())
            Console.InputEncoding = Encoding.Unicode;

        var pipe = OutputPipe();
        return new Terminal
        {
            Pipe = pipe,
            Output = pipe is null
                ? Console.Out
                : TextWriter.Synchronized(
                    new StreamWriter(pipe, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), 64 << 10) { AutoFlush = true }),
            Error = Console.Error,
            Input = Console.In,
            IsInputInteractive = !Console.IsInputRedirected,
            IsOutputInteractive = !Console.IsOutputRedirected,
            IsErrorInteractive = !Console.IsErrorRedirected,
            WorkingDirectory = Environment.CurrentDirectory,
            UserFolder = Environment.GetFolderPath(
                Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify),
        };
    }

    /// <summary>
    /// A Spectre console over <see cref="Output"/>, with colors on a terminal. A narrow terminal wraps a table's whole lines, which is
    /// easier to read than individually wrapped columns.
    /// </summary>
    public IAnsiConsole OutputConsole() => CreateConsole(Output, IsOutputInteractive, isLive: false);

    /// <summary>A console for live displays. See <see cref="Cropped"/>.</summary>
    public IAnsiConsole LiveOutputConsole() => CreateConsole(Output, IsOutputInteractive, isLive: true);

    /// <summary>The same over <see cref="Error"/>.</summary>
    public IAnsiConsole ErrorConsole() => CreateConsole(Error, IsErrorInteractive, isLive: true);

    /// <summary>Opens standard output for binary data.</summary>
    public Stream OpenOutput() => Pipe ?? Console.OpenStandardOutput();

    /// <summary>A path as the user wrote it, made absolute.</summary>
    public string FullPath(string path) => Path.GetFullPath(path, WorkingDirectory);

    /// <summary>
    /// Returns standard output if it is a pipe, otherwise null. Console hides a broken pipe, so a streaming command would never exit.
    /// </summary>
    private static AnonymousPipeClientStream? OutputPipe()
    {
        if (!Console.IsOutputRedirected || OperatingSystem.IsWindows())
            return null;

        try
        {
            return new AnonymousPipeClientStream(PipeDirection.Out, new SafePipeHandle(StandardOutput, ownsHandle: false));
        }
        catch (IOException)
        {
            // A file.
            return null;
        }
    }

    private static IAnsiConsole CreateConsole(TextWriter writer, bool interactive, bool isLive)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(writer),
            Ansi = interactive ? AnsiSupport.Detect : AnsiSupport.No,
            ColorSystem = interactive ? ColorSystemSupport.Detect : ColorSystemSupport.NoColors,
            Interactive = interactive ? InteractionSupport.Detect : InteractionSupport.No,
        });
        if (!interactive)
            console.Profile.Capabilities.Unicode = true;

        if (!interactive || !isLive)
            console.Profile.Width = UnlimitedWidth;

        return console;
    }
}
