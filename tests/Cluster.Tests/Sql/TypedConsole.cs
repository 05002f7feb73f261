using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using PrettyPrompt.Consoles;

namespace Cluster.Tests.Sql;

/// <summary>A fake console that takes keystrokes from a test and discards output.</summary>
internal sealed class TypedConsole : IConsole
{
    private readonly BlockingCollection<ConsoleKeyInfo> _keys = [];

    public event ConsoleCancelEventHandler? CancelKeyPress;

    public int CursorTop => 0;

    public int BufferWidth => 120;

    public int WindowHeight => 40;

    public int WindowTop => 0;

    public bool KeyAvailable => false;

    public bool IsErrorRedirected => false;

    public bool CaptureControlC { get; set; }

    public void Type(string text)
    {
        foreach (var letter in text)
            Press(letter == '\n' ? ConsoleKey.Enter : default, letter);
    }

    public void Press(ConsoleKey key, char letter = '\0', bool control = false) =>
        _keys.Add(new ConsoleKeyInfo(letter, key, shift: false, alt: false, control));

    /// <summary>Simulates Ctrl+C while no prompt is reading keys.</summary>
    public void Interrupt() =>
        CancelKeyPress!(this, (ConsoleCancelEventArgs)RuntimeHelpers.GetUninitializedObject(typeof(ConsoleCancelEventArgs)));

    public ConsoleKeyInfo ReadKey(bool intercept) => _keys.Take(TestContext.Current.CancellationToken);

    public void Write(string? value)
    {
    }

    public void WriteLine(string? value)
    {
    }

    public void WriteError(string? value)
    {
    }

    public void WriteErrorLine(string? value)
    {
    }

    public void Write(ReadOnlySpan<char> value)
    {
    }

    public void WriteLine(ReadOnlySpan<char> value)
    {
    }

    public void WriteError(ReadOnlySpan<char> value)
    {
    }

    public void WriteErrorLine(ReadOnlySpan<char> value)
    {
    }

    public void Clear()
    {
    }

    public void ShowCursor()
    {
    }

    public void HideCursor()
    {
    }

    public void InitVirtualTerminalProcessing()
    {
    }

    public void SetNewlineAutoReturn(bool enabled)
    {
    }

    public void SetModifyOtherKeys(bool enabled)
    {
    }
}
