using System.Text.Json.Serialization;

namespace Cluster.Streams;

/// <summary>A sink that appends one line per item to a text file.</summary>
/// <param name="Path">An absolute path that refers to the same file on every silo.</param>
public sealed record TextFileOutput(string Path) : StreamSink<string>;

/// <summary>The same sink as <see cref="TextFileOutput"/>, whose name does not collide with <see cref="Data.TextOutput"/>.</summary>
/// <param name="Path">See <see cref="TextFileOutput"/>.</param>
public sealed record TextOutput(string Path) : StreamSink<string>;

/// <summary>A sink that appends one row per item to a CSV file with a header row.</summary>
/// <param name="Path">See <see cref="TextFileOutput"/>.</param>
public sealed record CsvOutput<T>(string Path) : StreamSink<T>
{
    /// <summary>
    /// Gets whether to prefix an apostrophe to each string that begins with <c>=</c>, <c>+</c>, <c>-</c>, <c>@</c>, a tab or a carriage
    /// return, so that a spreadsheet does not run it as a formula. Strings of digits that a spreadsheet would alter, such as <c>007</c>,
    /// are also prefixed. Numbers are unchanged.
    /// </summary>
    // A stored stream identifies its sinks by their JSON, so the default value must be omitted.
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EscapeFormulas { get; init; }
}

/// <summary>A sink that appends each item to a file as one line of JSON.</summary>
/// <param name="Path">See <see cref="TextFileOutput"/>.</param>
public sealed record JsonOutput<T>(string Path) : StreamSink<T>;
