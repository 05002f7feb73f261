namespace Cluster.Data.Pipelines;

/// <summary><see cref="Dataset{T}.Select"/>.</summary>
internal sealed class SelectNode<TSource, T>(NodeParts parts) : Node<T>(parts)
{
    public override void Connect(Flow flow, Receiver<T> next) =>
        flow.Connect(Input<TSource>(), new Selecting((Func<TSource, T>)Parts.Functions[0], next));

    private sealed class Selecting(Func<TSource, T> selector, Receiver<T> next) : Receiver<TSource>
    {
        public override void Take(TSource item) => next.Take(selector(item));

        public override void Complete() => next.Complete();
    }
}

/// <summary><see cref="Dataset{T}.SelectMany"/>.</summary>
internal sealed class SelectManyNode<TSource, T>(NodeParts parts) : Node<T>(parts)
{
    public override void Connect(Flow flow, Receiver<T> next) =>
        flow.Connect(Input<TSource>(), new Selecting((Func<TSource, IEnumerable<T>>)Parts.Functions[0], next));

    private sealed class Selecting(Func<TSource, IEnumerable<T>> selector, Receiver<T> next) : Receiver<TSource>
    {
        public override void Take(TSource item)
        {
            var items = selector(item);
            if (items is T[] array)
            {
                // Avoids an enumerator and its two calls per item.
                foreach (var selected in array)
                    next.Take(selected);

                return;
            }

            foreach (var selected in items)
                next.Take(selected);
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary><see cref="DatasetExtensions.SelectMany"/>.</summary>
internal sealed class SelectUtf8Node(NodeParts parts) : Node<string>(parts)
{
    public override void Connect(Flow flow, Receiver<string> next) =>
        flow.Connect(Input<string>(), new Selecting((Utf8Selector)Parts.Functions[0], next));

    private sealed class Selecting(Utf8Selector selector, Receiver<string> next) : Receiver<string>, IUtf8Receiver
    {
        private readonly TextOutput _output = new(next);
        private readonly RowWriter _text = new();

        public void Take(ReadOnlySpan<byte> text) => selector(text, _output);

        public override void Take(string item)
        {
            _text.Length = 0;
            _text.WriteText(item ?? "");
            Take(_text.Written);
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary><see cref="Dataset{T}.Where"/>.</summary>
internal sealed class WhereNode<T>(NodeParts parts) : Node<T>(parts)
{
    public override void Connect(Flow flow, Receiver<T> next) =>
        flow.Connect(Input<T>(), new Filtering((Func<T, bool>)Parts.Functions[0], next));

    private sealed class Filtering(Func<T, bool> predicate, Receiver<T> next) : Receiver<T>
    {
        public override void Take(T item)
        {
            if (predicate(item))
                next.Take(item);
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary><see cref="Dataset{T}.Concat"/>.</summary>
internal sealed class ConcatNode<T>(NodeParts parts) : Node<T>(parts)
{
    public override void Connect(Flow flow, Receiver<T> next)
    {
        foreach (var input in Parts.Inputs)
            flow.Connect((Node<T>)input, next);
    }
}
