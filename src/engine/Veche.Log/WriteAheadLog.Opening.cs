using Veche.Raft;

namespace Veche.Log;

/// <summary>Opening a log: reading everything, and judging what a crash or a disk has done to it (see <see cref="RecoveryTable"/>).</summary>
internal sealed partial class WriteAheadLog
{
    /// <summary>Opens the log of a directory, or begins one when there is none.</summary>
    /// <exception cref="LogOpenException">It cannot be used as it is; the message says why and what to do.</exception>
    public static LogRecovery Open(IDisk disk, LogOptions options)
    {
        if (options.SegmentBytes is < LogOptions.MinSegmentBytes or > LogOptions.MaxSegmentBytes)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), options.SegmentBytes, $"A segment has {LogOptions.MinSegmentBytes} to {LogOptions.MaxSegmentBytes} bytes.");
        }

        List<Segment> segments = [];
        try
        {
            foreach (string name in disk.List())
            {
                if (Segment.TryParse(name, out long sequence))
                {
                    IDiskFile file = disk.Open(name);
                    segments.Add(new Segment(sequence, file, file.Length));
                }
            }

            segments.Sort(static (left, right) => left.Sequence.CompareTo(right.Sequence));
            return new Opening(disk, options, segments).Run();
        }
        catch
        {
            foreach (Segment segment in segments)
            {
                segment.Dispose();
            }

            throw;
        }
    }

    /// <summary>One attempt to open a log.</summary>
    private sealed class Opening(IDisk disk, LogOptions options, List<Segment> segments)
    {
        /// <summary>Where each record of the segment being read ends, and the running hash there.</summary>
        private readonly List<(ulong Chain, int End)> _ends = [];

        private readonly SegmentWindow _window = new(WhatToDo);
        private LogReplay? _replay;

        /// <summary>The last place where the files do not join. It is no damage if later records say that a snapshot covers all before it.</summary>
        private (string Finding, long BaseBefore)? _break;
        private int _provenEnd;

        /// <summary>Running hash that <see cref="_provenEnd"/> goes by.</summary>
        private ulong _provenChain;
        private long _cutBytes;
        private int _cutEnd;
        private long _end;
        private int _badAt;

        public LogRecovery Run()
        {
            DropUnbornSegment();
            if (segments.Count == 0)
            {
                Begin();
            }

            for (int i = 0; i < segments.Count; i++)
            {
                ReadSegment(i);
            }

            RaftStart start = _replay!.ToStart()
                ?? throw new LogDamagedException(
                    $"the log begins with {segments[0].Name}, but nothing says that a snapshot covers what was before it: files are missing.", WhatToDo);

            // Once a log has a salt it stays: where the head of a segment is lost, that of the one before says what its records carry.
            LogOptions salted = segments[^1].Salt == 0 ? options : options with { Salt = segments[^1].Salt };
            return new LogRecovery(new WriteAheadLog(disk, salted, _replay, segments, _end), start, _cutBytes) { End = (segments[^1].Name, _end) };
        }

        private const string WhatToDo = "Restore the whole directory from one backup, or remove this member and add it anew with an empty directory.";

        /// <summary>A crash while the newest segment was being made leaves it without a head, and without anything that was ever acknowledged.</summary>
        private void DropUnbornSegment()
        {
            if (segments.Count == 0)
            {
                return;
            }

            Segment newest = segments[^1];
            if (HeaderOf(newest) is not null)
            {
                return;
            }

            int used = _window.UsedBytes(newest);
            HashSet<ulong> durableBefore = DurableChains(newest, used, segments.Count > 1 ? HeaderOf(segments[^2])?.Salt ?? 0 : 0);
            if (durableBefore.Count > 0
                && !(segments.Count > 1 && durableBefore.Count == 1 && ChainAtEnd(segments[^2]) is { } end && durableBefore.Contains(end)))
            {
                throw new LogDamagedException($"{newest.Name} has records but its head is damaged.", WhatToDo);
            }

            if (segments.Count == 1 && newest.Sequence > 1)
            {
                throw new LogDamagedException($"{newest.Name} is the only file of the log and its head is damaged.", WhatToDo);
            }

            newest.Dispose();
            segments.RemoveAt(segments.Count - 1);
            disk.Delete(newest.Name);
            disk.SyncDirectory();
            _cutBytes += used;
        }

        /// <summary>
        /// What was durable when the records of a file without a head were written. A head and the first records behind it are one write: if
        /// they all say that nothing was durable but what stands in the file before, that write was torn, and nobody was told of it.
        /// </summary>
        /// <param name="segment">The file.</param>
        /// <param name="used">Where its zeros begin.</param>
        /// <param name="salt">That of the file before; 0 when there is none, and whatever a record carries must do.</param>
        /// <returns>None, one, or two when there are more: that is damage already.</returns>
        private HashSet<ulong> DurableChains(Segment segment, int used, uint salt)
        {
            HashSet<ulong> chains = [];
            for (int offset = 0; chains.Count < 2 && offset < used && offset + Record.HeaderLength <= segment.Length; offset += 8)
            {
                uint expected = salt == 0 ? Record.SaltOf(_window.Read(segment, offset, Record.HeaderLength).Span) : salt;
                if (_window.TryReadRecord(segment, offset, expected, out Record record, out _))
                {
                    chains.Add(record.DurableChain);
                }
            }

            return chains;
        }

        /// <summary>Running hash after the last record of a file that follows those before it; null when its head is damaged.</summary>
        private ulong? ChainAtEnd(Segment segment) =>
            HeaderOf(segment) is { } header ? ChainAtEnd(segment, header.Salt, header.Encode().Length, header.Chain) : null;

        private ulong ChainAtEnd(Segment segment, uint salt, int offset, ulong chain)
        {
            // Where a log is only read, the intact records of a torn write are still there.
            ulong afterWholeWrite = chain;
            while (_window.TryReadRecord(segment, offset, salt, out Record record, out ReadOnlyMemory<byte> bytes) && record.Follows(chain, bytes.Span))
            {
                offset += record.Size;
                chain = record.Chain;
                afterWholeWrite = record.EndsWrite ? chain : afterWholeWrite;
            }

            return afterWholeWrite;
        }

        private void Begin()
        {
            if (options.MustExist)
            {
                throw new FileNotFoundException("it has no log.");
            }

            var header = new SegmentHeader(options.Identity, 1, 0, default, options.InitialBase, options.InitialBase.Position, options.Salt);
            using var spare = new SpareSegment(disk, options.SegmentBytes);
            byte[] head = header.Encode();
            Segment first = spare.Take(1, head.Length + HardStateReserveBytes);
            first.File.Write(0, head);
            first.File.Sync();
            segments.Add(first);
        }

        private void ReadSegment(int number)
        {
            Segment segment = segments[number];
            SegmentHeader header = HeaderOf(segment) ?? throw new LogDamagedException($"the head of {segment.Name} is damaged.", WhatToDo);
            if (header.Identity != options.Identity)
            {
                throw new WrongIdentityException($"the log belongs to {header.Identity}, not to {options.Identity}. Give this member its own data directory, or start it with the name, addresses and cluster token it was created with.");
            }

            if (_replay is null)
            {
                _replay = new LogReplay(header);
            }
            else if (BreakBefore(segment, header, segments[number - 1]) is { } found)
            {
                // A copy in two passes keeps files that the member has deleted in between. They go with the next compaction.
                _break = header.Salt == segments[number - 1].Salt ? (found, _replay.Index.Base.Index) : throw new LogDamagedException(found, WhatToDo);
                _replay = new LogReplay(header);
            }

            segment.Salt = header.Salt;
            int offset = header.Encode().Length;
            _end = offset;
            _ends.Clear();

            // A head is made durable together with the first records behind it: one that says no more than that what was before the segment
            // was durable proves nothing of the head.
            _ends.Add((header.Chain, 0));
            (_provenChain, _provenEnd) = (header.Chain, 0);
            while (TryTake(segment, ref offset))
            {
            }

            if (number == segments.Count - 1)
            {
                if (_break is (string finding, long baseBefore) && !(_replay.ToStart()?.Base.Position.Index > baseBefore))
                {
                    throw new LogDamagedException(finding, WhatToDo);
                }

                End(segment);
                MakeDurable(segment);
            }
        }

        private string? BreakBefore(Segment segment, SegmentHeader header, Segment previous)
        {
            if (_replay!.HasUnfinishedWrite)
            {
                return $"{previous.Name} ends in the middle of a write, but another file follows.";
            }

            return segment.Sequence != previous.Sequence + 1 || header.Chain != _replay.Chain
                ? $"{segment.Name} does not follow the records before it: some of them are missing or damaged."
                : null;
        }

        private SegmentHeader? HeaderOf(Segment segment) => SegmentHeader.TryDecode(_window.Read(segment, 0, SegmentHeader.MaxLength), segment.Name);

        private bool TryTake(Segment segment, ref int offset)
        {
            if (!_window.TryReadRecord(segment, offset, segment.Salt, out Record record, out ReadOnlyMemory<byte> bytes)
                || !record.Follows(_replay!.WrittenChain, bytes.Span))
            {
                _badAt = offset;
                return false;
            }

            var location = new RecordLocation(segment, offset, record.Size, record.Term);
            if (!_replay.Take(record, location, bytes.Slice(Record.HeaderLength, record.PayloadLength)))
            {
                throw new LogDamagedException($"the record at byte {offset} of {segment.Name} is whole but makes no sense there.", WhatToDo);
            }

            Prove(record.DurableChain);
            offset += record.Size;
            _ends.Add((record.Chain, offset));
            if (record.EndsWrite)
            {
                _end = offset;
            }

            return true;
        }

        /// <summary>What was durable when a record was written needs no more care. It ends not far back, where the sync before the record's own did.</summary>
        private void Prove(ulong durableChain)
        {
            if (durableChain == _provenChain)
            {
                return;
            }

            _provenChain = durableChain;
            for (int i = _ends.Count - 1; i >= 0; i--)
            {
                if (_ends[i].Chain == durableChain)
                {
                    _provenEnd = _ends[i].End;
                    return;
                }
            }
        }

        /// <summary>Judges what follows the last good record of the newest segment.</summary>
        private void End(Segment segment)
        {
            int from = _badAt;
            Finding finding = _window.Read(segment, from, Record.HeaderLength).Span.ContainsAnyExcept((byte)0) ? Finding.Bad : Finding.Blank;
            int used = _window.UsedBytes(segment);
            switch (RecoveryTable.Judge(finding, LookBehind(segment, from, used)))
            {
                case Verdict.Damaged:
                    throw new LogDamagedException(
                        $"{segment.Name} is damaged at byte {from}, and later records show that what was there had been durable.", WhatToDo);
                case Verdict.CutTornTail:
                    Cut(used);
                    break;
                case Verdict.End:
                    // Nothing whole follows, but pieces of a write whose beginning was lost may.
                    Cut(used);
                    break;
            }
        }

        /// <summary>
        /// What was read may be known to the system's memory only: the process before this one may have been killed before its sync, or
        /// stopped because the sync failed, after which the system takes what it could not write for written. So everything that no later
        /// record proves durable is written once more, as it is, and synced, before any of it is acknowledged.
        /// </summary>
        /// <remarks>
        /// What was cut off is part of it: zeros, and durable ones, before anything new is written, for half of an old write must never follow a new one.
        /// </remarks>
        private void MakeDurable(Segment segment)
        {
            int end = Math.Max((int)_end, _cutEnd);
            for (int at = _provenEnd; at < end; at += SegmentWindow.PieceBytes)
            {
                Span<byte> piece = _window.Read(segment, at, Math.Min(SegmentWindow.PieceBytes, end - at)).Span;
                piece[Math.Clamp((int)_end - at, 0, piece.Length)..].Clear();
                segment.File.Write(at, piece);
            }

            segment.File.Sync();
            disk.SyncDirectory();
            VerifyRewritten(segment);
        }

        /// <summary>The records were read twice. In between, the system may have dropped pages that it had failed to write.</summary>
        private void VerifyRewritten(Segment segment)
        {
            ulong? chain = _provenEnd == 0
                ? ChainAtEnd(segment)
                : ChainAtEnd(segment, segment.Salt, _provenEnd, _ends.FindLast(end => end.End == _provenEnd).Chain);
            if (chain != _replay!.Chain)
            {
                throw new IOException($"{segment.Name} changed while it was read. Check the disk, and start the member again.");
            }
        }

        private Behind LookBehind(Segment segment, int from, int used)
        {
            Behind behind = Behind.Nothing;
            for (int offset = from; offset < used; offset += 8)
            {
                if (_window.TryReadRecord(segment, offset, segment.Salt, out Record record, out _))
                {
                    if (!_replay!.Knows(record.DurableChain))
                    {
                        return Behind.Later;
                    }

                    behind = Behind.SameBatch;
                }
            }

            return behind;
        }

        private void Cut(int used)
        {
            _replay!.DropUnfinished();
            int end = (int)_end;
            if (used > end)
            {
                _cutEnd = used;
                _cutBytes += used - end;
            }
        }
    }
}
