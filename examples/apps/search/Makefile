# Builds the programs in the working directory. ROOT is the checkout of Motet, and MOTET its build folder.
VPATH = $(ROOT)/examples/apps/search
export PKG_CONFIG_PATH = $(MOTET)/pkgconfig

all: index web Customers.class python/requirements.txt

index: index.cpp signatures.hpp $(wildcard $(ROOT)/bindings/cpp/include/motet/* $(ROOT)/capi/include/motet/*)
	$(CXX) -std=c++23 -Wall $(CXXFLAGS) $< -o $@ $$(pkg-config --cflags --libs motet) -Wl,-rpath,$(MOTET)/lib

web: web.go signatures.go page.html $(wildcard $(ROOT)/bindings/go/*.go)
	printf 'go 1.27\n\nuse $(ROOT)/bindings/go\n' >go.work
	GOWORK=$(CURDIR)/go.work CGO_LDFLAGS="-g -O2 -Wl,-rpath,$(MOTET)/lib" go build -o $@ $< $(VPATH)/signatures.go

Customers.class: Customers.java Signatures.java CustomersTest.java $(wildcard $(MOTET)/java/lib/*)
	javac -parameters -cp "$(MOTET)/java/lib/*" -d . $(filter %.java,$^)

test: Customers.class
	java --enable-native-access=ALL-UNNAMED -cp "$(MOTET)/java/lib/*:." CustomersTest

# Writes Signatures.java in the other languages. TYPES is their folder.
TYPES = $(VPATH)
types: Customers.class
	MOTET_REMOTE__ENABLED=off java --enable-native-access=ALL-UNNAMED -cp "$(MOTET)/java/lib/*:." Customers --types >types.json
	$(MOTET)/cli/motet types --generate cpp types.json --name search --tasks models >$(TYPES)/signatures.hpp
	$(MOTET)/cli/motet types --generate go types.json --name main --tasks models >$(TYPES)/signatures.go
	$(MOTET)/cli/motet types --generate python types.json --tasks models >$(TYPES)/signatures.py

python/requirements.txt: requirements.txt
	rm -rf python
	python3 -m pip install --quiet --root-user-action=ignore --no-compile --only-binary :all: --target python --requirement $<
	cp $< $@
