/**
 * Turns fuzzer input into programs for an engine and executes them. Most operations are valid and use small ids, so
 * that the fuzzer soon passes the validation. For every input the engine may only throw EngineErrors.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <vector>

#include "core/engine.h"

namespace mete {

class BytePlayer {
 public:
  BytePlayer(const uint8_t* data, size_t size) : at_(data), end_(data + size), kinds_(below(5)), engine_(optionsOf()) {}

  /** Executes operations until the end of the input. */
  void play() {
    setUp();
    while (at_ < end_) {
      const int choice = below(16);
      if (choice < 5) {
        writeOperation(1 + below(Op::END));
      } else if (choice < 9) {
        // An invalid operation ends its program, so these get their own.
        flush();
        writeOperation(Op::DEFINE_DESCRIPTOR + below(Op::END - Op::DEFINE_DESCRIPTOR));
        flush();
      } else if (choice < 11) {
        returnHolding();
      } else if (choice < 14) {
        flush();
        refusing([this] { engine_.cycle(run_++, below(4) > 0); });
      } else {
        flush();
        refusing([this] { look(); });
      }
    }
    flush();
    engine_.cycle(run_, true);
  }

 private:
  /** The next byte; 0 after the end. */
  int byte() { return at_ < end_ ? *at_++ : 0; }
  int below(int count) { return byte() % count; }

  EngineOptions optionsOf() {
    const int bits = byte();
    return checkOptions(kinds_, byte(), (bits & 1) != 0, (bits & 2) != 0, (bits & 8) != 0, (bits & 4) == 0);
  }

  template <typename Call>
  static void refusing(Call call) {
    try {
      call();
    } catch (const EngineError&) {
      // invalid operations are expected
    }
  }

  void flush() {
    refusing([this] { engine_.apply(program_.data(), program_.size(), static_cast<double>(program_.size())); });
    program_.clear();
  }

  void look() {
    const double node = id();
    engine_.sort(node);
    engine_.shuffle(node, byte());
    engine_.readNode(node);
    engine_.counters();
    engine_.readQuota(node);
  }

  void write(double number) { program_.push_back(number); }
  void writeAll(std::initializer_list<double> numbers) { program_.insert(program_.end(), numbers); }

  /** Usually one of the two ids that `setUp` has created. */
  double knownId() { return below(8) > 0 ? below(2) : id(); }

  /** Usually a small id, sometimes an invalid one. */
  double id() {
    const int value = byte();
    if (value < 240) return value % 12;
    return value < 250 ? value * 1000.0 : -1;
  }

  double amount() {
    const int value = byte();
    if (value < 60) return 0;
    if (value < 240) return (value % 16) * 100.0;
    if (value < 250) return -100.0 * (value % 16);
    return value == 255 ? 1e308 * 10 : value * 1e15;
  }

  void vector() {
    for (int k = 0; k < kinds_; k++) write(amount());
  }

  /** Creates the role tree, two roles with one client each, descriptors, and two agents with resources. */
  void setUp() {
    for (const double number : {22.0, 0.0, 0.0, 3.0, 0.0, -1.0, 0.0, 1.0, 1.0}) write(number);
    for (int i = 0; i < 2; i++) {
      const double role = i;
      for (const double number : {3.0, 1 + 3 * role, 0.0, role, 2.0, 1.0, 3.0, 2 + 3 * role, -1.0, 0.0, 1.0, 1.0}) {
        write(number);
      }
      for (const double number : {3.0, 3 + 3 * role, 2 + 3 * role, 0.0, 2.0, 1.0}) write(number);
      for (const double number : {10.0, role, 1 + 3 * role, 2 + 3 * role, -1.0, 9.0}) write(number);
      for (const double number : {14.0, role, 3 + 3 * role, role, 0.0, 255.0, 0.0, -1.0}) write(number);
    }
    flush();

    for (const int flags : FLAGS) {
      const double number = descriptors_++;
      const double kind = kinds_ == 0 ? 0 : descriptors_ % kinds_;
      const double role = (flags & LotFlag::RESERVED) == 0 ? -1 : 0;
      const double unit = (flags & LotFlag::INDIVISIBLE) == 0 ? 1 : 300;
      writeAll({Op::DEFINE_DESCRIPTOR, number, -1, kind, static_cast<double>(flags), role, unit, 1, number});
    }
    flush();

    writeAll({Op::SET_AGENT, 0, 1, 1, 0, Op::SET_AGENT, 1, 2, 1, 0, Op::SET_AGENT_TOTALS});
    writeValue();
    writeAll({2, 0, 1});
    flush();
  }

  void writeNumbers(int ids, int amounts) {
    for (int i = 0; i < ids; i++) write(id());
    for (int i = 0; i < amounts; i++) write(amount());
  }

  void writeOperation(int opcode) {
    write(opcode);
    switch (opcode) {
      case Op::SET_TOTALS:
      case Op::SET_UNFAIR_KINDS:
        vector();
        break;
      case Op::ADD_NODE:
        writeNumbers(2, 1);
        write(1 + below(3));
        write(1 + below(4));
        break;
      case Op::SET_NODE_STATE:
        writeNumbers(1, 0);
        write(1 + below(3));
        break;
      case Op::SET_NODE_WEIGHT:
      case Op::SET_NODE_LABEL:
      case Op::SET_NODE_USAGE:
        writeNumbers(1, 1);
        break;
      case Op::ALLOCATE:
      case Op::ADJUST_NODE:
        writeNumbers(1, 1);
        vector();
        break;
      case Op::SET_ROLE:
        writeNumbers(5, 0);
        break;
      case Op::SET_QUOTA:
        writeNumbers(1, 0);
        vector();
        vector();
        break;
      case Op::CONSUME:
        writeNumbers(1, 0);
        vector();
        break;
      case Op::SET_CLIENT:
        writeNumbers(3, 0);
        write(below(16));
        write(byte());
        writeNumbers(2, 0);
        break;
      case Op::SET_AGENT:
        writeNumbers(1, 0);
        write(byte());
        write(below(8) > 0 ? 1 : 0);
        write(below(16));
        break;
      case Op::SET_EXCLUDED:
        writeNumbers(2, 0);
        write(below(2));
        break;
      case Op::SET_MINIMUM:
        writeMinimum();
        break;
      case Op::HOLD_SHARED_NODE:
        writeNumbers(3, 0);
        write(below(4));
        write(amount());
        write(below(5) - 2);
        break;
      case Op::NAME_AGENTS:
        write(below(4));
        write(byte() * 0x01010101U);
        break;
      case Op::ALLOW_OVERDRAFT:
        break;
      case Op::SET_ROOM:
      case Op::SET_OVERDRAFT:
      case Op::COPY_NODE:
        writeNumbers(2, 0);
        break;
      case Op::HOLD:
        writeNumbers(1, 1);
        vector();
        vector();
        break;
      case Op::SET_DEMAND:
        writeDemand();
        break;
      case Op::SET_FAMILIES:
        writeNumbers(2, 0);
        write(3);
        for (int family = 0; family < 3; family++) {
          write(below(2));
          write(amount());
        }
        break;
      case Op::SET_AGENT_FAMILY:
      case Op::SET_DECLINED:
        writeNumbers(2, 0);
        break;
      default:
        if (opcode >= Op::DEFINE_DESCRIPTOR) return writeLedgerOperands(opcode);
        writeNumbers(1, 0);
        break;
    }
  }

  void writeLedgerOperands(int opcode) {
    switch (opcode) {
      case Op::DEFINE_DESCRIPTOR:
        return writeDescriptor();
      case Op::SET_AGENT_TOTALS:
        writeValue();
        return writeAll({2, knownId(), knownId()});
      case Op::ADD_HOLDING:
        writeAll({knownId(), knownId(), 1});
        return writeValue();
      case Op::ADD_FILTER:
        writeAll({knownId(), knownId()});
        return writeValue();
      case Op::ADD_UNCLAIMED:
      case Op::WITHHOLD:
      case Op::FIND_REFUSALS:
        write(knownId());
        return writeValue();
      case Op::STAGE_VALUE:
        return writeValue();
      case Op::STAGE_RETURN:
        return writeAll({knownId(), knownId(), knownId(), knownId()});
      case Op::STAGE_USE:
      case Op::END_FILTER:
      case Op::READ_HOLDING:
      case Op::REFUSES_FREE:
        return writeAll({knownId(), knownId()});
      case Op::READ_MEMORY:
        return;
      default:
        return write(knownId());
    }
  }

  /** Stages all that a client holds on an agent, which random values would rarely hit, and usually releases it. */
  void returnHolding() {
    const double client = knownId();
    const double agent = knownId();
    flush();
    writeAll({Op::RELEASE, 1, Op::READ_HOLDING, client, agent});
    flush();

    write(Op::STAGE_VALUE);
    for (const double number : engine_.output()) write(number);
    writeAll({Op::STAGE_RETURN, client, agent, 0, knownId()});
    if (below(2) == 0) {
      write(Op::STAGE_VALUE);
      writeValue();
      writeAll({Op::STAGE_USE, 0, 1});
    }
    if (below(8) > 0) writeAll({Op::RELEASE, 0});
    flush();
  }

  /** A variant, or a resource with any flags. Its key may equal that of another one. */
  void writeDescriptor() {
    write(descriptors_++);
    if (below(2) == 0) return write(below(SAMPLES));

    write(-1);
    write(kinds_ == 0 ? 0 : below(kinds_));
    write(below(128));
    write(below(4) - 1);
    write(1 + byte());
    writeAll({1, id()});
  }

  void writeMinimum() {
    writeNumbers(1, 0);
    const int count = below(3);
    write(count);
    for (int a = 0; a < count; a++) {
      const int entries = below(3);
      write(entries);
      for (int e = 0; e < entries; e++) {
        write(below(4));
        write(amount());
      }
    }
  }

  void writeDemand() {
    writeNumbers(1, 0);
    const int count = below(4) - 1;
    write(count);
    for (int r = 0; r < count; r++) {
      write(below(4) - 1);
      write(below(8));
      const int entries = below(3);
      write(entries);
      for (int e = 0; e < entries; e++) {
        write(below(4));
        write(amount());
      }
    }
  }

  /** Lots of the descriptors of `setUp` in their order; rarely of another one, which may not suit the lot. */
  void writeValue() {
    const int chosen = byte();
    if (chosen == 255) return write(SAME_VALUE);

    const size_t start = program_.size();
    write(0);
    for (int number = 0; number < SAMPLES; number++) {
      if ((chosen >> number & 1) == 0) continue;

      const int size = byte();
      write(size < 248 ? number : id());
      if ((FLAGS[number] & LotFlag::NON_SCALAR) != 0) {
        writeRanges(1 + size % 3);
      } else if ((FLAGS[number] & LotFlag::INDIVISIBLE) != 0) {
        write(1 + size % 2);
      } else {
        write(size < 240 ? 100 * (1 + size % 16) : amount());
      }
    }
    program_[start] = static_cast<double>(program_.size() - start - 1);
  }

  void writeRanges(int count) {
    write(-2 * count);
    double next = below(16) > 0 ? 0 : 9007199254740980.0;
    for (int i = 0; i < count; i++) {
      const int shape = byte();
      const double begin = next + shape % 3;
      const double end = begin + shape / 3 % 5;
      writeAll({begin, end});
      next = end + 2;
    }
  }

  /** The flags of the descriptors that `setUp` defines. */
  static constexpr int SAMPLES = 7;
  static constexpr int FLAGS[SAMPLES] = {0,
                                         0,
                                         LotFlag::NON_SCALAR,
                                         LotFlag::RESERVED,
                                         LotFlag::REVOCABLE,
                                         LotFlag::INDIVISIBLE,
                                         LotFlag::INDIVISIBLE | LotFlag::SHARED};

  const uint8_t* at_;
  const uint8_t* const end_;
  const int kinds_;
  Engine engine_;
  std::vector<double> program_;
  double run_ = 1;
  int descriptors_ = 0;
};

}  // namespace mete
