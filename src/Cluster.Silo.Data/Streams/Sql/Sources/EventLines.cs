using System.Text.Json;
using System.Text.Unicode;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>One JSON object per line. The events of a chunk are slices of one copy of it.</summary>
internal sealed class JsonEventLines(RecordCheck check) : LineFormat<SqlEvent>
{
    public override RecordReader CreateReader(Receiver<SqlEvent> next, int maxLineBytes) => new Reader(check, next);

    public override bool IsHeader(ReadOnlySpan<byte> line, int number) => line.Trim(" \t\r\n"u8) is [] or [(byte)'['];

    private sealed class Reader(RecordCheck check, Receiver<SqlEvent> next) : RecordReader
    {
        private string _path = "";
        private string?[]? _folders;

        public override void Begin(FileRange range)
        {
            _path = range.File.Path;
            var partitions = HivePartitions.Of(_path);
            try
            {
                var values = Array.ConvertAll(check.Columns, column => FolderColumns.Find(partitions, column.Name) is { } folder
                    ? CsvEvents.ReaderOf(column, 0, isInferred: false)(CsvRow.Of(folder.Value))
                    : null);
                _folders = Array.TrueForAll(values, value => value is null) ? null : values;
            }
            catch (CsvValueException e)
            {
                throw new InputException($"A folder of the input file {_path} does not fit the stream's columns: {e.Message}");
            }
        }

        public override void Read(ReadOnlySpan<byte> lines)
        {
            var (chunk, mayBePlain) = (GC.AllocateUninitializedArray<byte>(lines.Length), _folders is null && Utf8.IsValid(lines));
            lines.CopyTo(chunk);
            try
            {
                for (var rest = lines; !rest.IsEmpty;)
                {
                    var line = NextLine(ref rest);
                    line = line is [(byte)'{', .., (byte)'}'] ? line : JsonLayout.Trim(line);
                    if (line is not [(byte)'[' or (byte)']'] && lines.Overlaps(line, out var start))
                    {
                        var json = new ReadOnlyMemory<byte>(chunk, start, line.Length);
                        next.Take(mayBePlain && check.IsPlain(line) ? new SqlEvent(json) : check.Rewrite(json, _folders));
                    }
                }
            }
            catch (JsonException e)
            {
                // The parser isolates the line, and puts in its number.
                throw new InputException($"Line 1 does not fit. {e.Message}", e);
            }
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary>Each line is the only column of a row.</summary>
internal sealed class TextEventLines(string column) : LineFormat<SqlEvent>
{
    public override bool IsRecordPerLine => true;

    public override bool IsTable => false;

    public override RecordReader CreateReader(Receiver<SqlEvent> next, int maxLineBytes) => new LineRecordReader(new Rows(column, next));

    private sealed class Rows(string column, Receiver<SqlEvent> next) : Receiver<string>
    {
        public override void Take(string item) =>
            next.Take(RecordCheck.Write((column, item), static (to, row) => to.WriteString(row.column, row.item)));

        public override void Complete() => next.Complete();
    }
}
