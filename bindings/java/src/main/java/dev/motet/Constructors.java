package dev.motet;

import java.io.IOException;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.instruction.ArrayStoreInstruction;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ConvertInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewPrimitiveArrayInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Reads the constructors of an entity class, which include the initializers of its fields, to find the fields whose initial
 * values may be computed. Comparing instances would not do, because two of them can agree on a random value or on the year.
 *
 * <p>A value counts as constant only if it is made of literals, members of enums, and records and collections of those.
 */
final class Constructors {
    /** The functions whose results depend only on their arguments, as "owner.name". */
    private static final Pattern PURE = Pattern.compile("""
            java/util/(List|Set|Map|ArrayList|(Linked)?Hash(Map|Set)|Optional)\\..*
            | java/util/(Collections\\.(empty|singleton).*|Arrays\\.asList)
            | java/(lang/(Boolean|Byte|Short|Character|Integer|Long|Float|Double)|math/Big\\w+)\\.(valueOf|<init>)
            | java/time/\\w+\\.(of.*|parse)
            | java/lang/Record\\.<init>
            | kotlin/(collections/\\w+\\.(empty\\w+|\\w+Of)|jvm/internal/Intrinsics\\.check\\w+)
            """, Pattern.COMMENTS);

    private final ClassLoader loader;
    private final Set<String> classes = new HashSet<>(); // The class of the entity and its bases.
    private final Set<String> computed = new HashSet<>();
    private boolean mayComputeAll;

    private Constructors(Class<?> type) {
        loader = type.getClassLoader();
        for (Class<?> each = type; each != Object.class; each = each.getSuperclass()) {
            classes.add(each.getName().replace('.', '/'));
        }
    }

    /** Returns the test for the name of a field. Without a class file, every field passes it. */
    static Predicate<String> mayCompute(Class<?> type) {
        Constructors found = new Constructors(type);
        try {
            for (Class<?> each = type; each != Entity.class; each = each.getSuperclass()) {
                for (MethodModel constructor : constructorsOf(each)) {
                    found.read(instructionsOf(constructor));
                }
            }
        } catch (IOException | ClassNotFoundException | IllegalArgumentException unreadable) {
            return _ -> true;
        }
        return found.mayComputeAll ? _ -> true : found.computed::contains;
    }

    private static List<MethodModel> constructorsOf(Class<?> type) throws IOException {
        return ClassFile.parse(type).methods().stream()
                .filter(method -> method.methodName().equalsString("<init>"))
                .toList();
    }

    static List<Instruction> instructionsOf(MethodModel method) {
        return method.code()
                .orElseThrow()
                .elementStream()
                .filter(Instruction.class::isInstance)
                .map(Instruction.class::cast)
                .toList();
    }

    /** An assignment is the code up to a PUTFIELD, from the previous one or from the call of the base's constructor. */
    private void read(List<Instruction> code) throws IOException, ClassNotFoundException {
        boolean isConstant = true;
        boolean isTangled = false; // After a branch, or an assignment such as a = b = c.
        int otherUsesOfThis = 0;
        for (Instruction each : code) {
            if (each instanceof LoadInstruction load && load.slot() == 0) {
                otherUsesOfThis++;
            } else if (each instanceof FieldInstruction field && isOwn(field)) {
                otherUsesOfThis--;
                boolean isRead = field.opcode() == Opcode.GETFIELD; // What is read can also be changed, as a list can.
                if (isRead || !isConstant || isTangled) {
                    computed.add(field.name().stringValue());
                }
                isConstant = !isRead;
            } else if (each instanceof InvokeInstruction call
                    && call.name().equalsString("<init>")
                    && classes.contains(call.owner().asInternalName())) {
                otherUsesOfThis--;
                isConstant = true;
            } else {
                isTangled |=
                        (each instanceof StackInstruction && each.opcode() != Opcode.DUP && each.opcode() != Opcode.POP)
                                || each instanceof BranchInstruction
                                || each instanceof TableSwitchInstruction
                                || each instanceof LookupSwitchInstruction;
                isConstant = isConstant && isConstant(each, 0);
            }
        }
        mayComputeAll |= otherUsesOfThis != 0; // Other code has got the object, and can set any field.
    }

    private boolean isOwn(FieldInstruction field) {
        return (field.opcode() == Opcode.GETFIELD || field.opcode() == Opcode.PUTFIELD)
                && classes.contains(field.owner().asInternalName());
    }

    private boolean isConstant(Instruction instruction, int depth) throws IOException, ClassNotFoundException {
        return switch (instruction) {
            case ConstantInstruction _, OperatorInstruction _, ConvertInstruction _, TypeCheckInstruction _ -> true;
            case NewObjectInstruction _, NewPrimitiveArrayInstruction _, NewReferenceArrayInstruction _ -> true;
            case ArrayStoreInstruction _ -> true;
            case FieldInstruction field -> field.opcode() == Opcode.GETSTATIC && isConstant(field);
            case InvokeInstruction call ->
                PURE.matcher(call.owner().asInternalName() + "." + call.name()).matches() || makesRecord(call, depth);
            default -> instruction.opcode() == Opcode.DUP;
        };
    }

    /** A static field of the program can be computed once in each process. */
    private boolean isConstant(FieldInstruction field) throws ClassNotFoundException {
        return field.owner().asInternalName().startsWith("java/")
                || (field.typeSymbol().equals(field.owner().asSymbol())
                        && (classOf(field.owner()).isEnum() || field.name().equalsString("INSTANCE")));
    }

    /** Returns whether this is the constructor of a record, and adds only constants to its arguments. */
    private boolean makesRecord(InvokeInstruction call, int depth) throws IOException, ClassNotFoundException {
        if (!call.name().equalsString("<init>")
                || depth == Encoder.DEPTH_MAX
                || !classOf(call.owner()).isRecord()) {
            return false;
        }
        for (MethodModel constructor : constructorsOf(classOf(call.owner()))) {
            if (!constructor.methodTypeSymbol().equals(call.typeSymbol())) {
                continue;
            }
            for (Instruction each : instructionsOf(constructor)) {
                boolean passesOn = each instanceof LoadInstruction
                        || each instanceof ReturnInstruction
                        || each.opcode() == Opcode.PUTFIELD;
                if (!passesOn && !isConstant(each, depth + 1)) {
                    return false;
                }
            }
        }
        return true;
    }

    private Class<?> classOf(ClassEntry entry) throws ClassNotFoundException {
        return Class.forName(entry.asInternalName().replace('/', '.'), false, loader);
    }
}
