using System.IO.Compression;
using System.Security.Cryptography;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Files;
using Cluster.Silo.Stores.Results;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Receives, counts and hashes the formatted items of a pipeline's result.</summary>
internal abstract class PipelineResult : ResultSink, IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ByteWriter _hashed;
    private readonly string? _format;
    private long _count;

    protected PipelineResult(string? format) => (_format, _hashed) = (format, new ByteWriter(_hash.AppendData));

    public override Receiver<T> Open<T>() => new Writing<T>(this, ItemFormats.Of<T>(_format));

    public void AddItem(ReadOnlySpan<byte> text)
    {
        Append(text);
        _count++;
    }

    /// <summary>Call it after the last item.</summary>
    public virtual WrittenResult Finish()
    {
        _hashed.Flush();
        return new(_count, _count, 0, [], Convert.ToHexStringLower(_hash.GetHashAndReset()));
    }

    public virtual void Dispose() => _hash.Dispose();

    protected abstract void Write(ReadOnlySpan<byte> text);

    protected Receiver<T> OpenParquet<T>(Lazy<Stream> scratch) => new ParquetWriting<T>(Append, () => _count++, scratch);

    private void Append(ReadOnlySpan<byte> bytes)
    {
        _hashed.Write(bytes);
        Write(bytes);
    }

    private sealed class Writing<T> : Receiver<T>
    {
        private readonly PipelineResult _result;
        private readonly ItemFormat<T> _format;
        private readonly RowWriter _text = new();

        public Writing(PipelineResult result, ItemFormat<T> format)
        {
            _result = result;
            _format = format;
            format.Begin(_text);
            result.Append(_text.Written);
        }

        public override void Take(T item)
        {
            _text.Length = 0;
            _format.Write(_text, item);
            _result.AddItem(_text.Written);
        }

        public override void Complete()
        {
        }
    }
}

/// <summary>A result file.</summary>
internal sealed class FileResult(string? format, ResultFile file, BlockStore blocks) : PipelineResult(format)
{
    private readonly bool _isParquet = format == ItemFormats.Parquet;
    private readonly Lazy<Stream> _scratch = new(blocks.CreateScratchFile);

    public override Receiver<T> Open<T>() => _isParquet ? OpenParquet<T>(_scratch) : base.Open<T>();

    public override void Dispose()
    {
        if (_scratch.IsValueCreated)
            _scratch.Value.Dispose();

        base.Dispose();
    }

    protected override void Write(ReadOnlySpan<byte> text) => file.Writer.Write(text);
}

/// <summary>Collects the items for the client. Their size is limited, because they are sent and stored with the job's status.</summary>
internal sealed class RowsResult : PipelineResult
{
    private const int MaxBytes = 4 << 20;
    private readonly MemoryStream _compressed = new();
    private readonly BrotliStream _rows;

    public RowsResult()
        : base(null) => _rows = new BrotliStream(_compressed, CompressionLevel.Fastest, leaveOpen: true);

    public override WrittenResult Finish()
    {
        _rows.Dispose();
        ThrowIfLarge();
        return base.Finish() with { Rows = _compressed.ToArray() };
    }

    public override void Dispose()
    {
        _rows.Dispose();
        _compressed.Dispose();
        base.Dispose();
    }

    protected override void Write(ReadOnlySpan<byte> text)
    {
        _rows.Write(text);
        ThrowIfLarge();
    }

    private void ThrowIfLarge()
    {
        if (_compressed.Length > MaxBytes)
        {
            throw new ResultException(
                $"The pipeline returns more than {MaxBytes >> 20} MiB, compressed, to the program that runs it. "
                + "Read it with ToAsyncEnumerable, ask for fewer items with Take or TopAsync, or write them to a file: "
                + "WriteParquetAsync, WriteCsvAsync, WriteJsonAsync.");
        }
    }
}
